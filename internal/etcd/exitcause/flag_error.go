package exitcause

import (
	"bufio"
	"io"
	"strings"
)

// FlagError returns the first line in etcd's output with which it rejects a flag, or "" if there is none. etcd prints its help after that
// line, so the end of the output does not explain the exit.
func FlagError(output io.Reader) string {
	for lines := bufio.NewReader(output); ; {
		line, err := lines.ReadString('\n')
		if flagError.MatchString(line) {
			return strings.TrimSpace(line)
		}
		if err != nil {
			return ""
		}
	}
}

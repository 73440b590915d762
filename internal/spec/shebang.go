package spec

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// checkScript returns an error if a script cannot run because of its encoding, its line endings or its interpreter. head is the beginning
// of the file. Interpreters are looked up in $PATH only if samePath is set.
func checkScript(path, head string, samePath bool) error {
	first, body, _ := strings.Cut(head, "\n")
	line, hasShebang := strings.CutPrefix(first, "#!")
	words := strings.Fields(line)
	isShell := !hasShebang || slices.ContainsFunc(words, func(word string) bool {
		return slices.Contains([]string{"sh", "bash", "dash", "ash", "ksh", "zsh"}, filepath.Base(word))
	})
	convert := "convert it with: dos2unix " + recovery.QuotePath(path)
	switch {
	case strings.HasPrefix(head, "\xef\xbb\xbf"):
		return errors.New("the script starts with a byte order mark; " + convert)
	case isUTF16(head):
		return errors.New("the script is encoded in UTF-16; save it as UTF-8 without a byte order mark")
	case strings.Contains(first, "\r"),
		isShell && strings.Contains(body, "\r\n") && strings.Count(body, "\r\n") == strings.Count(body, "\n"):
		return errors.New("the script has Windows (CRLF) line endings; " + convert)
	case !hasShebang:
		return nil
	case len(words) == 0:
		return errors.New("the #! line specifies no interpreter")
	}
	if info, err := os.Stat(words[0]); err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
		return fmt.Errorf("the interpreter %q does not exist or is not executable; install it, or change the #! line", words[0])
	}
	if filepath.Base(words[0]) == "env" {
		return checkEnv(words[1:], samePath)
	}
	return nil
}

// isUTF16 reports whether text starts with a UTF-16 byte order mark, or with "#" in UTF-16.
func isUTF16(text string) bool {
	return slices.Contains([]string{"\xff\xfe", "\xfe\xff", "#\x00", "\x00#"}, text[:min(len(text), 2)])
}

// checkEnv checks the arguments of env in a #! line. It accepts what it does not understand, such as quotes and most options.
func checkEnv(args []string, samePath bool) error {
	if len(args) > 1 && !strings.HasPrefix(args[0], "-") && runtime.GOOS == "linux" {
		return fmt.Errorf("the #! line passes %q to env as a single argument; write env -S before it", strings.Join(args, " "))
	}
	for i, arg := range args {
		if i == 0 {
			arg = strings.TrimPrefix(strings.TrimPrefix(arg, "-S"), "--split-string=")
		}
		switch {
		case strings.HasPrefix(arg, "-"), strings.HasPrefix(arg, "PATH="), strings.ContainsAny(arg, `"'$\#`):
			return nil
		case arg == "", assignmentPattern.MatchString(arg):
			continue
		}
		if _, err := exec.LookPath(arg); samePath && err != nil && !errors.Is(err, exec.ErrDot) {
			return fmt.Errorf("the interpreter %q is not in $PATH; install it, or change the #! line", arg)
		}
		return nil
	}
	return errors.New("the #! line specifies no interpreter after env")
}

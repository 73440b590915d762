package exitcause

import (
	"regexp"
	"strings"
)

// missingTool matches a shell's error about etcdctl or etcdutl, if the line also matches commandError.
var missingTool = regexp.MustCompile(`etcd[cu]tl\S*: `)

// ToolErrors returns the lines of a script's output in which etcdctl or etcdutl reports an error, or the shell cannot run one of them.
func ToolErrors(output string) (lines []string) {
	for line := range strings.Lines(output) {
		line = strings.TrimRight(line, " \r\n")
		cannotRun := missingTool.MatchString(line) && commandError.MatchString(line)
		if cannotRun || strings.HasPrefix(line, "Error: ") {
			lines = append(lines, line)
		}
	}
	return lines
}

// Package glob matches file names in a directory whose own path may contain glob metacharacters.
package glob

import (
	"path/filepath"
	"strings"
)

// In returns the sorted paths under dir that match pattern, which has the syntax of filepath.Match. dir is taken literally. An unreadable
// directory and a malformed pattern match nothing.
func In(dir, pattern string) []string {
	paths, _ := filepath.Glob(filepath.Join(Quote(dir), pattern)) // fails only if the pattern is malformed
	return paths
}

// Quote escapes a path for use in a filepath.Glob pattern.
func Quote(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

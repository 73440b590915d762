package userscript

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// OpenDatabase returns the current path of the etcd database that the process has open. The path changes if the file is moved, and gets a
// suffix if it is deleted. OpenDatabase does not access the file, whose disk may hang. It returns "" if there is no such file, and on
// systems without /proc.
func OpenDatabase(pid int) string {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil && strings.HasSuffix(strings.TrimSuffix(target, " (deleted)"), "/snap/db") {
			return target
		}
	}
	return ""
}

package userscript

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// HasDeletedDatabase reports whether the process has an etcd database open that has been deleted. It returns false on systems without
// /proc.
func HasDeletedDatabase(pid int) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil && strings.HasSuffix(target, "/member/snap/db (deleted)") {
			return true
		}
	}
	return false
}

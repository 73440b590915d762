package userscript

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// RunsOnDeleted tells whether a process holds the database of an etcd open that has no name any more. It is false where there is no /proc.
func RunsOnDeleted(pid int) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is right
	for _, file := range files {
		if target, err := os.Readlink(file); err == nil && strings.HasSuffix(target, "/member/snap/db (deleted)") {
			return true
		}
	}
	return false
}

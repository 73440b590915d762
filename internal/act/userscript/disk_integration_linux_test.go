//go:build integration

package userscript

import (
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// The script hides its error, and frees the space before it exits.
func TestAFullScratchDiskIsALimitForEveryKind(t *testing.T) {
	scratch := t.TempDir()
	if err := syscall.Mount("tmpfs", scratch, "tmpfs", 0, "size=129m"); err != nil {
		needs.Missing(t, "permission to mount a file system: "+err.Error())
	}
	defer syscall.Unmount(scratch, 0) //nolint:errcheck // the directory's removal then fails
	for _, kind := range []Kind{Recovery, Check, App, Command} {
		for lines, isFull := range map[string]bool{"exit 1": false, "cat /dev/zero >file 2>&-; sleep 0.5; rm file; exit 1": true} {
			script := shellScript(t, lines)
			script.Kind = kind
			script.Dir = scratch
			script.Scratch = scratch
			if result, err := script.Run(t.Context()); err != nil || result.Limit.Found() != isFull {
				t.Errorf("kind %d, %s: got the limit %q, %v", kind, lines, result.Limit, err)
			}
		}
	}
}

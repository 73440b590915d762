//go:build !linux

package etcdtest

import (
	"os"
	"testing"
)

// AsNobody skips the test if it runs as root, which bypasses permission checks.
func AsNobody(t *testing.T) {
	t.Helper()
	if os.Geteuid() == 0 {
		t.Skip("only Linux can change the user of a single thread")
	}
}

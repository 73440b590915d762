//go:build !linux

package intake

import (
	"os"
	"testing"
)

// asNobody skips the test if it runs as root, which bypasses permission checks.
func asNobody(t *testing.T) {
	t.Helper()
	if os.Geteuid() == 0 {
		t.Skip("only Linux can change the user of a single thread")
	}
}

package etcdtest

import (
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// AsNobody makes the test access files as the user "nobody" if it runs as root, which bypasses permission checks.
func AsNobody(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		return
	}
	runtime.LockOSThread() // only this thread changes its user
	const nobody = 65534
	setUser := func(id uintptr) { _, _, _ = unix.RawSyscall(unix.SYS_SETFSUID, id, 0, 0) } // returns the previous user ID, never an error
	setUser(nobody)
	t.Cleanup(func() { setUser(0) })
}

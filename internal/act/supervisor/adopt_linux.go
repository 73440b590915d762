package supervisor

import "golang.org/x/sys/unix"

// adoptOrphans makes this process the parent of every descendant whose own parent exits.
func adoptOrphans() {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // some emulators lack it; the script must still run
}

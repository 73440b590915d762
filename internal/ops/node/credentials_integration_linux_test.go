//go:build integration

package node

import (
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestRunningAsAnotherUserLeavesThisProcessDumpable(t *testing.T) {
	needs.Root(t)
	output, err := outputAs(exec.Command("id", "-u"), &Account{UID: 54321, GID: 54321})
	check(t, err)
	if dumpable, _ := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0); string(output) != "54321\n" || dumpable != 1 {
		t.Errorf("got UID %q and dumpable flag %d, want 54321 and 1", output, dumpable)
	}
}

//go:build integration

package parent

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// "docker run -i" and "docker exec -i" start a session leader whose parent is outside its PID namespace.
func TestLeaveGroupInAContainer(t *testing.T) {
	if os.Getpid() == 1 {
		if err := LeaveGroup(); err != nil {
			t.Fatal(err)
		}
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Cloneflags: syscall.CLONE_NEWPID}
	if os.Geteuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
	}
	output, err := cmd.CombinedOutput()
	if cmd.Process == nil {
		needs.Missing(t, "a PID namespace: "+err.Error())
	}
	if err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

package userscript

import (
	"crypto/rand"
	"os/exec"
	"testing"
)

// On macOS, a runbook's member has the name of etcd-drill's binary.
func TestKillEtcdsIgnoresTheProcessName(t *testing.T) {
	mark := "MARK=" + rand.Text()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "read line; exit 0")
	cmd.Args[0] = "etcd"
	cmd.Env = []string{mark}
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		err = KillEtcds(t.Context(), mark)
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = stdin.Close() // lets a surviving process exit
	if cmd.Wait() == nil {
		t.Error("the process was not killed")
	}
}

package userscript

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestAnEtcdWithoutItsEnvironmentIsFound(t *testing.T) {
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "work")})
	if err != nil {
		t.Fatal(err)
	}
	defer run.Close(false) //nolint:errcheck // the folder of the test is removed anyway
	etcd := filepath.Join(t.TempDir(), "etcd")
	if err := os.Symlink("/bin/sh", etcd); err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), etcd, "-c", "echo; read line", "--data-dir", filepath.Join(run.WorkDir(), "data"))
	command.Env = []string{}
	_, failed := command.StdinPipe() // it stays open
	said, err := command.StdoutPipe()
	if err != nil || failed != nil || command.Start() != nil {
		t.Fatal("it does not start")
	}
	_, _ = said.Read(make([]byte, 1)) // it runs
	mark := subprocess.NameVariable + "=" + subprocess.Name(run.ID(), "user")
	ended := make(chan error, 1)
	go func() { ended <- command.Wait() }()
	if err := KillEtcds(t.Context(), mark); err != nil || <-ended == nil {
		t.Errorf("it was not killed: %v", err)
	}
}

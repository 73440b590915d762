package harness

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/testcluster/runrecord"
)

func TestDeadRunWithNonUTF8PathIsRemoved(t *testing.T) {
	state := t.TempDir()
	work := filepath.Join(t.TempDir(), "m\xe4rz", "work")
	run, err := NewRun(RunConfig{StateDir: state, WorkDir: work})
	if err == nil {
		err = run.Leave(false)
	}
	if err != nil {
		t.Fatal(err)
	}
	dead, err := runrecord.DeadRuns(state)
	if err != nil || len(dead) != 1 {
		t.Fatalf("got %v, %v, want one dead run", dead, err)
	}
	if err := dead[0].Bury(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(work); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the work directory, which contains restored data, was not removed: %v", err)
	}
}

package diagnose

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestMissingTools(t *testing.T) {
	dir := t.TempDir()
	err := os.Symlink("busybox", filepath.Join(dir, "sed"))
	for _, name := range []string{"busybox", "tar", "mv", "find", "pkill"} {
		err = errors.Join(err, subprocess.WriteProgram(filepath.Join(dir, name), nil, 0o700))
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	if got, want := missingTools(), []string{"sed", "curl"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLimitsOfAReplacementPrecedeItsScript(t *testing.T) {
	lost := func(change func(*Host)) func(*Facts) {
		return func(f *Facts) {
			f.run(true, nil, 2, 3)
			wiped(f)
			change(f.Host)
		}
	}
	expectDiagnoses(t, map[string]outage{
		"a tool that the script uses": {lost(func(h *Host) { h.MissingTools = []string{"mv", "tar"} }), MemberLost, "need mv, which", ""},
		"tools that it does not use":  {lost(func(h *Host) { h.MissingTools = []string{"tar", "curl"} }), MemberLost, "", "BusyBox|curl"},
		"no curl on kubeadm": {lost(func(h *Host) {
			h.MissingTools = []string{"curl"}
			h.Commands.Stop = []string{"! command -v curl || curl healthz"}
		}), MemberLost, "has no curl", "BusyBox"},
		"a separate WAL directory": {lost(func(h *Host) { h.WALDir = "/wal" }), MemberLost, "subdirectories of /wal", ""},
	})
}

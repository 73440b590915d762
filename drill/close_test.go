package drill

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
)

var errUnresponsive = errors.New("no response")

// unresponsiveRuntime is a runtime whose engine fails to open a site or to sweep a run.
type unresponsiveRuntime struct{ harness.Runtime }

func (unresponsiveRuntime) Name() string { return "deaf" }

func (unresponsiveRuntime) Engine() harness.Engine { return harness.Engine{ID: "deaf"} }

func (unresponsiveRuntime) Prepare(context.Context, string) (harness.Prepared, error) {
	return harness.Prepared{}, nil
}

func (unresponsiveRuntime) Open(context.Context, *harness.Run) (harness.Site, error) {
	return nil, errUnresponsive
}

func (unresponsiveRuntime) Sweep(context.Context, string) (int, error) { return 0, errUnresponsive }

// unresponsiveSite is an open site that cannot be closed.
type unresponsiveSite struct{ harness.Site }

func (unresponsiveSite) Close(context.Context, bool) error { return errUnresponsive }

// openTestDrill returns a drill on an unresponsiveRuntime whose site has not been opened yet.
func openTestDrill(t *testing.T) *Drill {
	t.Helper()
	opts := Options{Runtime: unresponsiveRuntime{}, StateDir: t.TempDir(), Folder: filepath.Join(t.TempDir(), "drill")}
	ws, err := openWorkspace(opts)
	if err != nil {
		t.Fatal(err)
	}
	d := &Drill{workspace: ws, spec: DefaultSpec(), opts: opts, fault: faults.Kill(faults.Quorum)}
	if err := d.openRun(t.Context()); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestFailedCleanupKeepsRunRecord(t *testing.T) {
	for name, setUp := range map[string]func(*Drill) error{
		"the site cannot be closed": func(d *Drill) error { d.site = unresponsiveSite{}; return errUnresponsive },
		"the site cannot be opened": func(d *Drill) error { return d.openSite(t.Context()) },
	} {
		t.Run(name, func(t *testing.T) {
			d := openTestDrill(t)
			if err := setUp(d); !errors.Is(err, errUnresponsive) {
				t.Fatal(err)
			}
			if err := d.Close(t.Context()); !errors.Is(err, errUnresponsive) {
				t.Errorf("Close returned %v, want errUnresponsive", err)
			}
			dead, err := harness.DeadRuns(d.opts.StateDir)
			if err != nil || len(dead) != 1 || dead[0].ID != d.RunID() || dead[0].Engine != (unresponsiveRuntime{}).Engine() {
				t.Fatalf("got dead runs %v, %v; want only this run", dead, err)
			}
			if _, err := os.Stat(dead[0].WorkDir); err != nil {
				t.Error(err)
			}
			if err := dead[0].Bury(); err != nil {
				t.Error(err)
			}
			if _, err := os.Stat(d.folder.Work()); err == nil {
				t.Error("the work directory still exists after the sweep")
			}
		})
	}
}

func TestTimeRestoreKeepsADirectoryThatItRejected(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup.db")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := TimeRestore(ctx, Spec{Members: 1, UserBackup: &UserBackup{File: file}}, Options{Folder: filepath.Dir(file)}); err == nil {
		t.Error("TimeRestore succeeded, want an error")
	}
	if _, err := os.Stat(file); err != nil {
		t.Error(err)
	}
}

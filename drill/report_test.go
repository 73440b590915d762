package drill

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// TestAnErrorIsNoAssumption is about what a verdict rests on without having been tested, of which an error of the drill is no part.
func TestAnErrorIsNoAssumption(t *testing.T) {
	d := &Drill{spec: DefaultSpec(), workspace: &workspace{folder: artifacts.Folder(t.TempDir()), events: &artifacts.Events{}}}
	dead := runState{drill: d, verdict: verify.Verdict{Outcome: verify.Damaged, FindingCount: 1}}
	if r := dead.report(nil); len(r.Assumed) > 0 || r.Failure != "" {
		t.Errorf("of a cluster that showed nothing: assumed %q, failure %q", r.Assumed, r.Failure)
	}
	if err := os.WriteFile(d.folder.Evidence(), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := dead.report(nil); len(r.Assumed) > 0 || !strings.Contains(r.Failure, "evidence.json") {
		t.Errorf("of evidence that cannot be read: assumed %q, failure %q", r.Assumed, r.Failure)
	}
}

func TestWhatIsKeptIsNamed(t *testing.T) {
	f := artifacts.Folder(t.TempDir())
	if kept := KeptData(string(f)); len(kept) > 0 {
		t.Errorf("of a folder with evidence alone: %+v", kept)
	}
	ofWay := f.Route("snapshot-before").Backup()
	for _, path := range []string{filepath.Join(f.Work(), "m1", "db"), f.Backup(), ofWay} {
		file, err := artifacts.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(file.Truncate(1<<20), file.Close()); err != nil {
			t.Fatal(err)
		}
	}
	want := []report.Kept{{Path: f.Work(), SizeBytes: 1 << 20}, {Path: f.Backup(), SizeBytes: 1 << 20}, {Path: ofWay, SizeBytes: 1 << 20}}
	if got := KeptData(string(f)); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

package artifacts

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// Event text is meant for humans, so Prune takes the run ID from it only if the release did not write a run field.
func TestPruneRecognizesRunsFromEachRelease(t *testing.T) {
	dir := t.TempDir()
	for run, log := range map[string]string{
		"00000001": `{"event":"opened","text":"run 00000001, seed 7"}`,
		"00000003": `{"event":"opened","run":"00000003","text":"in whatever words"}`,
		"renamed":  `{"event":"opened","run":"00000004","text":"run renamed, seed 7"}`,
		"notes":    `{"event":"written"}`,
	} {
		if err := os.Mkdir(filepath.Join(dir, run), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(Folder(filepath.Join(dir, run)).Events(), []byte(log+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	pruned, err := Prune(dir, time.Now().Add(time.Hour), false)
	left, _ := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || pruned.Folders != 2 || !slices.Equal(left, []string{filepath.Join(dir, "notes"), filepath.Join(dir, "renamed")}) {
		t.Errorf("Prune() = %+v, %v, leaving %q; want 2 directories pruned, leaving notes and renamed", pruned, err, left)
	}
}

func TestPruneSkipsARunUntilItClosesItsEventLog(t *testing.T) {
	dir := t.TempDir()
	_, events, err := Make(filepath.Join(dir, "0badcafe"), nil)
	if err != nil {
		t.Fatal(err)
	}
	events.Run = "0badcafe"
	if err := events.Emit(EventOpened, "run"); err != nil {
		t.Fatal(err)
	}
	later := time.Now().Add(time.Hour)
	if pruned, err := Prune(dir, later, false); err != nil || pruned.Folders != 0 {
		t.Errorf("Prune() during the run = %+v, %v, want 0 directories", pruned, err)
	}
	if err := events.Close(); err != nil {
		t.Fatal(err)
	}
	if pruned, err := Prune(dir, later, false); err != nil || pruned.Folders != 1 {
		t.Errorf("Prune() after the run = %+v, %v, want 1 directory", pruned, err)
	}
}

func TestPruneSkipsARunWhoseLockCannotBeTested(t *testing.T) {
	dir := t.TempDir()
	f, events, err := Make(filepath.Join(dir, "0badcafe"), nil)
	if err != nil {
		t.Fatal(err)
	}
	events.Run = "0badcafe"
	// Not even root can open a link to itself.
	if err := errors.Join(events.Emit(EventOpened, "run"), events.Close(), os.Symlink(f.jobMarker(), f.jobMarker())); err != nil {
		t.Fatal(err)
	}
	if pruned, err := Prune(dir, time.Now().Add(time.Hour), false); err != nil || pruned.Folders != 0 {
		t.Errorf("Prune() = %+v, %v, want 0 directories", pruned, err)
	}
}

func TestPruneRemovesTheEvidenceOfAComparison(t *testing.T) {
	dir := t.TempDir()
	f := Folder(filepath.Join(dir, "0badcafe"))
	if err := WriteUnstarted(string(f.Route("db")), "1", report.Report{}); err != nil {
		t.Fatal(err)
	}
	if err := WriteJSON(f.Comparison(), report.Comparison{RunID: "0badcafe"}); err != nil {
		t.Fatal(err)
	}
	pruned, err := Prune(dir, time.Now().Add(time.Hour), false)
	if err != nil || pruned.Folders != 1 || exists(f.Routes()) || !exists(f.Comparison()) {
		t.Errorf("Prune() = %+v, %v, want it to remove the methods' evidence and keep the result", pruned, err)
	}
}

// Prune recognizes a run by its event log, so the log must outlast everything else that could not be removed.
func TestFailedPruneCanBeRepeated(t *testing.T) {
	f := Folder(t.TempDir())
	for _, name := range []string{f.Events(), f.Ledger()} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, err := f.removeEvidence(func(path string) error {
		if path == f.Ledger() {
			return fs.ErrPermission
		}
		return os.RemoveAll(path)
	})
	if _, statErr := os.Stat(f.Events()); !errors.Is(err, fs.ErrPermission) || statErr != nil {
		t.Errorf("got error %v and event log status %v, want the permission error and an existing event log", err, statErr)
	}
}

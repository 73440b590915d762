package intake

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// An unreadable path must not hide a file that the user specified along with it.
func TestMeantKeepsExplicitFileNextToMissingPath(t *testing.T) {
	dir := t.TempDir()
	empty := filepath.Join(dir, "empty")
	if err := os.WriteFile(empty, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	backups := meant(Backups(t.Context(), empty, filepath.Join(dir, "missing")))
	if len(backups) != 2 {
		t.Fatalf("got %d backups, want the empty file and the missing path", len(backups))
	}
	for _, backup := range backups {
		if backup.Name == empty {
			backup.Problem = "it is empty"
		}
	}
	choice, err := findNewest(backups, nil)
	if err != nil || choice.Newest.Name != empty || choice.ambiguity != "" {
		t.Errorf("got %+v, %v, want an unambiguous choice of the empty file", choice, err)
	}
}

func TestProblemKeepsSemicolonInReason(t *testing.T) {
	var backup Backup
	backup.Found(recovery.Source{}, &recovery.SourceError{Fault: recovery.ErrUnreadable, Why: "it is a symbolic link to a; b"})
	if want := recovery.ErrUnreadable.Error() + ": it is a symbolic link to a; b"; backup.Problem != want {
		t.Errorf("got problem %q, want %q", backup.Problem, want)
	}
}

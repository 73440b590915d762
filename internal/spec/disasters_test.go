package spec

import (
	"os"
	"strings"
	"testing"
)

func TestEveryDisasterIsPossibleAndDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range Disasters() {
		s := DefaultSpec()
		s.Runbook = "restore.sh"
		s.BackupCommand = "save.sh"
		s.Backup = Before
		if err := d.In(s).Check(); err != nil {
			t.Errorf("%s: %v", d.Name, err)
		}
		if row := "| `" + d.Name + "` | " + d.Text + " |"; !strings.Contains(string(page), row) {
			t.Errorf("docs/runbook.md lacks the row %s", row)
		}
		s.BackupCommand = ""
		if skipped := d.Skip(s) != ""; skipped != (d.Variation == CutBackup || d.Variation == DamagedBackup) {
			t.Errorf("%s without a backup command: got skipped = %t, want %t", d.Name, skipped, !skipped)
		}
	}
	if _, err := FindDisaster("flood"); err == nil || !strings.Contains(err.Error(), "quorum-killed") {
		t.Errorf("got %v, want an error that lists the disasters", err)
	}
}

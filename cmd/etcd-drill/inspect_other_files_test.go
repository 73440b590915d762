package main

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestInspectIgnoresOtherFiles(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", "backup.err", "backup.log", "./SHA256SUMS", "./monday.db", "./monday.db.sha256", "./tuesday.db")
	backup{name: "monday.db", values: "abc"}.write(t, cmd.Dir)
	backup{name: "tuesday.db", values: "abcd"}.write(t, cmd.Dir)
	sum := strings.Repeat("0f", sha256.Size)
	for name, text := range map[string]string{
		"backup.err": "", "backup.log": "Snapshot saved\n", "monday.db.sha256": sum + "  -\n",
		"SHA256SUMS": sum + "  /backup/monday.db\n" + sum + "  /backup/tuesday.db\n",
	} {
		if err := os.WriteFile(filepath.Join(cmd.Dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := cmd.Output()
	output := string(out)
	if err != nil || strings.Count(output, "\n") != 4 || !strings.Contains(output, "Restore every member from ./tuesday.db. ") {
		t.Errorf("got %v\n%s\nwant %q", err, output, "Restore every member from ./tuesday.db. ")
	}
}

func TestInspectDeduplicatesBackups(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"b/1.db", "./b/1.db"}, {"b", "b/1.db"}, {"b/1.db", "b"}, {"b", "b/"}, {"link/1.db", "b"}} {
		cmd := program(t, append([]string{"inspect"}, args...)...)
		if err := os.Mkdir(filepath.Join(cmd.Dir, "b"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink("b", filepath.Join(cmd.Dir, "link")); err != nil {
			t.Fatal(err)
		}
		backup{name: "b/1.db", values: "abc"}.write(t, cmd.Dir)
		if out, err := cmd.Output(); err != nil || strings.Count(string(out), "\n") != 3 {
			t.Errorf("%q: got %v\n%s\nwant 3 lines that list the backup once", args, err, out)
		}
	}
}

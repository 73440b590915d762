//go:build integration

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The files have no dates and were copied together, so only their revisions give the order.
func TestInspectFindsNewestBackupBeyondFileLimit(t *testing.T) {
	t.Parallel()
	cmd := program(t, "inspect", ".", "-w", "json")
	backup{name: "newest.db", values: "abcd"}.write(t, cmd.Dir)
	earlier := time.Now().Add(-time.Minute)
	if err := os.Chtimes(filepath.Join(cmd.Dir, "newest.db"), earlier, earlier); err != nil {
		t.Fatal(err)
	}
	for i := range maxInspected {
		backup{name: fmt.Sprintf("copy%d.db", i), values: "abc"}.write(t, cmd.Dir)
	}
	if found := runInspectJSON(t, cmd); found.Restore != "newest.db" || found.Older != 1 {
		t.Errorf("got Restore %q and Older %d, want %q and 1", found.Restore, found.Older, "newest.db")
	}
}

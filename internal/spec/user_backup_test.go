package spec

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

func TestRunbookConflictsWithRestored(t *testing.T) {
	backup := UserBackup{File: "backup.db", Restored: &fetch.Living{}}
	if err := backup.check(Spec{Members: 3}); err != nil {
		t.Fatal(err)
	}
	if err := backup.check(Spec{Members: 3, Runbook: "restore.sh"}); err == nil || !strings.Contains(err.Error(), "--runbook") {
		t.Errorf("got %v, want an error about --runbook", err)
	}
}

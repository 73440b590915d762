package restore

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
)

func TestCancelingARestoreAfterAnEarlierOneRequiresItsPlan(t *testing.T) {
	earlier := newSituation(t).job()
	earlier.Phase = datadir.Finished
	interrupted := newSituation(t).job()
	interrupted.Phase = datadir.Staged
	interrupted.Cancelable = true
	local := localData{
		History: []datadir.Job{earlier.Job}, Pending: &interrupted.Job,
		jobs: []job{earlier, interrupted},
	}
	if _, err := local.undoTarget(Plan{}); !errors.Is(err, ErrUnfinished) {
		t.Errorf("without a plan: got %v, want %v", err, ErrUnfinished)
	}
	if target, err := local.undoTarget(interrupted.plan); err != nil || target.Phase != datadir.Staged {
		t.Errorf("with the plan: got %+v, %v, want the interrupted restore", target, err)
	}
}

func TestJournalKeepsAMemberNameWithASpace(t *testing.T) {
	s := newSituation(t)
	s.members[0].Name = "a 1"
	if got, err := parseJob(s.job().Job); err != nil || got.members.String() != s.members.String() {
		t.Errorf("got members %v, %v, want %v", got.members, err, s.members)
	}
}

func TestResumedRestoreUsesItsOwnFileFromADirectory(t *testing.T) {
	j := job{Meta: map[string]string{metaBackup: "/backups/monday.db"}}
	for given, want := range map[string]string{"/backups/": "/backups/monday.db", "/back": "/back", "/copy.db": "/copy.db"} {
		if got := j.backupIn(given); got != want {
			t.Errorf("backupIn(%q) = %q, want %q", given, got, want)
		}
	}
}

func TestMemberStaysEmptyUntilARestoreChangesItsData(t *testing.T) {
	undone := []datadir.Job{{Kind: datadir.Restore}, {Kind: datadir.Undo}}
	tests := map[string]struct {
		status datadir.Status
		want   bool
	}{
		"after the undo":       {status: datadir.Status{History: undone}, want: true},
		"next restore staged":  {status: datadir.Status{History: undone, Pending: &datadir.Job{Phase: datadir.Staged}}, want: true},
		"next restore swapped": {status: datadir.Status{History: undone, Pending: &datadir.Job{Phase: datadir.Exchanged}}},
		"old data put back":    {status: datadir.Status{History: undone, DB: "member/snap/db"}},
		"never restored":       {},
	}
	for name, tt := range tests {
		if got := (localData{Status: tt.status}).emptiedByUndo(); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

package verify

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// judgedWithStatus judges an intact recovery whose snapshot status was correct before the change.
func judgedWithStatus(t *testing.T, change func(*evidence.SnapshotStatus)) verdict.Verdict {
	t.Helper()
	facts := evidence.SnapshotFacts{Hash: 7, Revision: 40, Keys: 30, SizeBytes: 4096}
	status := &evidence.SnapshotStatus{
		Command:      "etcdutl snapshot status",
		Reported:     new(facts),
		Read:         new(facts),
		DigestBefore: "aa",
		DigestAfter:  "aa",
	}
	change(status)
	w := newWorld(seeded(3), ordinary)
	w.ev.Tools = &evidence.BackupTools{Save: "etcdctl snapshot save", Status: status}
	return judged(t, w)
}

func TestWrongSnapshotStatusFails(t *testing.T) {
	for want, change := range map[string]func(*evidence.SnapshotStatus){
		"41 as the snapshot's revision":       func(s *evidence.SnapshotStatus) { s.Reported.Revision++ },
		"31 as the snapshot's number of keys": func(s *evidence.SnapshotStatus) { s.Reported.Keys++ },
		"4097 as the snapshot's size":         func(s *evidence.SnapshotStatus) { s.Reported.SizeBytes++ },
		"8 as the snapshot's hash":            func(s *evidence.SnapshotStatus) { s.Reported.Hash++ },
		"modified the snapshot":               func(s *evidence.SnapshotStatus) { s.DigestAfter = "bb" },
	} {
		v := judgedWithStatus(t, change)
		if v.Outcome != verdict.Damaged || len(v.Findings) != 1 {
			t.Errorf("%s: got %s with %+v, want a failure with one finding", want, v.Outcome, v.Findings)
			continue
		}
		if f := v.Findings[0]; f.Kind != verdict.BadBackup || !strings.HasPrefix(f.Text, "`etcdutl snapshot status` ") ||
			!strings.Contains(f.Text, want) {
			t.Errorf("got %+v, want a bad backup with the command and %q", f, want)
		}
	}
}

func TestSnapshotStatusMayCountEntriesBeforeEtcd36(t *testing.T) {
	for reported, want := range map[int64]verdict.Outcome{30: verdict.Intact, 50: verdict.Intact, 51: verdict.Damaged} {
		v := judgedWithStatus(t, func(s *evidence.SnapshotStatus) {
			s.Entries = 50
			s.Reported.Keys = reported
		})
		if v.Outcome != want {
			t.Errorf("%d keys reported: got %s with %+v, want %s", reported, v.Outcome, v.Findings, want)
		}
	}
}

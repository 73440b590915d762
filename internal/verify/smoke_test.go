package verify

import (
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func TestRunbookMayGrantALease(t *testing.T) {
	for format, want := range map[int]verdict.Outcome{11: verdict.Damaged, 12: verdict.Intact} {
		s := newStateFixture()
		s.ev.Format = format
		s.ev.Runbook = &evidence.ExternalRecovery{Program: "restore.sh"}
		for i := range s.held {
			s.held[i] = append(s.held[i], ledger.Lease{ID: 77, TTL: 60, Left: 59, Keys: []ledger.Key{"/lock"}})
		}
		if v := s.verdict(t); v.Outcome != want {
			t.Errorf("format %d: got %s with findings %+v, want %s", format, v.Outcome, v.Findings, want)
		}
	}
}

// The runbook puts a key, the drill makes its first write, and the runbook then compacts the cluster.
func TestSmokeTestBeforeACompaction(t *testing.T) {
	for key, want := range map[ledger.Key]verdict.Outcome{"/health": verdict.Intact, "/w00/z": verdict.Damaged} {
		w := compacted()
		end := w.restorePoint()
		w.keepOldCluster()
		w.ev.Demands = evidence.Demands{}
		w.ev.Origin = &evidence.Origin{Revision: end, Keys: 1, Known: 1}
		w.ev.Canary.Revision = end + 2
		w.ev.Runbook.CompactedTo = end + 2
		for i := range w.members {
			m := &w.members[i]
			m.ReadAt, m.Compacted, m.Revision = end+2, end+2, end+2
			m.keyspace[0] = ledger.KeyValue{Key: key, Create: end + 1, Mod: end + 1, Version: 1}
			slices.SortFunc(m.keyspace, ledger.KeyValue.Compare)
		}
		if v := judged(t, w); v.Outcome != want {
			t.Errorf("%s: got %s with findings %+v, want %s", key, v.Outcome, v.Findings, want)
		}
	}
}

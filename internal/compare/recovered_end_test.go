package compare

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestRecoveredEndOmitsOnlyTheRunbooksOwnWrites(t *testing.T) {
	history := func(writes ...string) []ledger.Record {
		return (&store{revision: EmptyStore, keys: map[ledger.Key]ledger.KeyValue{}}).do(writes...).history
	}
	old := history("/w00/b=1", "health=ok", "/w00/a=2", "saved=1", "/w00/b=3")
	var entries []ledger.Entry // they go beyond old
	for _, r := range history("/w00/b=1", "health=ok", "/w00/a=2", "saved=1", "/w00/b=3", "/w00/b=4", "/w00/a") {
		changes := []ledger.Change{{Key: r.Key, Delete: r.Delete, Digest: r.Digest}}
		entries = append(entries, ledger.Entry{Outcome: ledger.Acknowledged, Owns: true, Revision: r.Rev, Changes: changes})
	}
	for name, c := range map[string]struct {
		recovered []ledger.Record
		want      int64
	}{
		"no smoke test":                        {old[:3], 4},
		"a put and a delete":                   {history("/w00/b=1", "health=ok", "/w00/a=2", "smoke=1", "smoke"), 4},
		"the backup script's key, again":       {history("/w00/b=1", "health=ok", "/w00/a=2", "health=ok"), 4},
		"the backup script's last key":         {history("/w00/b=1", "health=ok", "/w00/a=2", "saved=1", "smoke=1"), 5},
		"a change to that key's value":         {history("/w00/b=1", "health=ok", "/w00/a=2", "saved=2"), 5},
		"a key before the workload's last":     {history("/w00/b=1", "added=1", "/w00/a=2"), 4},
		"a write to the workload's key":        {history("/w00/b=1", "smoke=1", "/w00/b"), 2},
		"the workload's value, again":          {history("/w00/b=1", "health=ok", "/w00/a=2", "/w00/a=2", "/w00/b", "/w00/b=1"), 4},
		"a deletion that the ledger has later": {history("/w00/b=1", "health=ok", "/w00/a=2", "/w00/a"), 4},
		"changes beyond the old history":       {history("/w00/b=1", "health=ok", "/w00/a=2", "saved=1", "/w00/b=3", "/w00/b=4", "/w00/a"), 8},
		"the same, renumbered":                 {history("/w00/b=1", "/w00/a=2", "/w00/b=3", "/w00/b=4", "/w00/a", "/w00/b=4"), 6},
		"an earlier recovery":                  {history("/w00/b=1", "etcd-drill/canary=1", "/w00/b etcd-drill/canary"), 4},
		"keys that were put again":             {history("/w00/a=2", "/w00/b=1", "health=ok", "saved=1", "health=ok", "smoke=1"), 5},
		"none of the old data":                 {history("smoke=1"), 0},
	} {
		if got, err := RecoveredEnd(streamOfValues(old), streamOfValues(c.recovered), streamOfValues(entries)); got != c.want || err != nil {
			t.Errorf("%s: got revision %d and %v, want %d", name, got, err, c.want)
		}
	}
}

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
	for name, c := range map[string]struct {
		recovered []ledger.Record
		want      int64
	}{
		"no smoke test":                    {old[:3], 4},
		"a put and a delete":               {history("/w00/b=1", "health=ok", "/w00/a=2", "smoke=1", "smoke"), 4},
		"the backup script's key, again":   {history("/w00/b=1", "health=ok", "/w00/a=2", "health=ok"), 4},
		"the backup script's last key":     {history("/w00/b=1", "health=ok", "/w00/a=2", "saved=1", "smoke=1"), 5},
		"a change to that key's value":     {history("/w00/b=1", "health=ok", "/w00/a=2", "saved=2"), 5},
		"a key before the workload's last": {history("/w00/b=1", "added=1", "/w00/a=2"), 4},
		"a write to the workload's key":    {history("/w00/b=1", "smoke=1", "/w00/b"), 4},
		"keys that were put again":         {history("/w00/a=2", "/w00/b=1", "health=ok", "saved=1", "health=ok", "smoke=1"), 5},
		"none of the old data":             {history("smoke=1"), 0},
	} {
		if got, err := RecoveredEnd(streamOfValues(old), streamOfValues(c.recovered)); got != c.want || err != nil {
			t.Errorf("%s: got revision %d and %v, want %d", name, got, err, c.want)
		}
	}
}

package diagnose

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

func TestClassifyWAL(t *testing.T) {
	restored := outline{member: 1, cluster: 8, first: 1, last: wal.Position{Index: 3, Term: 1}, restored: true}
	later := wal.Position{Index: 20, Term: 2}
	old := outline{member: 2, cluster: 7, first: 1, last: later}
	oldWithSameIDs := outline{member: 1, cluster: 8, first: 1, last: later}
	continued := outline{member: 1, cluster: 8, first: 1, last: later, restored: true}
	purged := outline{member: 1, cluster: 8, first: 10, last: later}
	fresh := outline{member: 2, cluster: 7, first: 1, last: wal.Position{Index: 5, Term: 2}}
	for name, c := range map[string]struct {
		unused, used outline
		applied      uint64
		want         UnusedWAL
	}{
		"the old WAL":                     {restored, old, 3, MatchingWAL},
		"the old WAL and token":           {restored, oldWithSameIDs, 3, MatchingWAL},
		"an empty directory":              {restored, outline{}, 3, MatchingWAL},
		"a new setting":                   {old, outline{}, 19, MatchingWAL},
		"a new setting, and a start":      {old, fresh, 19, MatchingWAL},
		"a second restore with one token": {restored, continued, 3, AmbiguousWAL},
		"the old WAL has been applied":    {restored, old, 20, IgnoredRestore},
		"the same while etcd is running":  {restored, oldWithSameIDs, 0, IgnoredRestore},
		"a copy":                          {restored, restored, 3, OutdatedWAL},
		"a copy that is in use":           {restored, continued, 20, OutdatedWAL},
		"a copy that has been purged":     {restored, purged, 0, OutdatedWAL},
		"a copy without a restore":        {old, old, 20, OutdatedWAL},
		"the WAL in use has been lost":    {restored, outline{}, 20, OutdatedWAL},
	} {
		if got := classifyWAL(c.unused, c.used, c.applied); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestUnusedWAL(t *testing.T) {
	unused := func(kind UnusedWAL, running ...int) func(*Facts) {
		return func(f *Facts) {
			f.run(true, nil, running...)
			f.Host.WALDir = "/wal"
			f.Host.Data.UnusedWAL = kind
		}
	}
	expectDiagnoses(t, map[string]outage{
		"matching":  {unused(MatchingWAL), BadSettings, "cp -p /data/member/wal/*.wal /wal/", "replay|start-etcd|To keep"},
		"ambiguous": {unused(AmbiguousWAL), BadSettings, "If the WAL in /wal|To keep", "replay|start-etcd"},
		"applied":   {unused(IgnoredRestore, 1, 2, 3), BadSettings, "snapshot save|BACKUP|To keep", "cp -p"},
		"outdated":  {unused(OutdatedWAL, 1, 2, 3), Healthy, "does not use the WAL in /data/member/wal", "mv "},
	})
}

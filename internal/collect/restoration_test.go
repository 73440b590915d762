package collect

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestRestorationOfFile(t *testing.T) {
	before := recovery.Source{LastRecord: 48, RestorePoint: 50}
	after := recovery.Source{LastRecord: 60, RestorePoint: 60}
	for name, c := range map[string]struct{ from, to, last, records, wantRevision, wantBump int64 }{
		"no bump":                       {last: 55, records: 60, wantRevision: 55},
		"as asked":                      {from: 55, to: 1055, last: 1055, records: 60, wantRevision: 55, wantBump: 1000},
		"slightly larger":               {from: 55, to: 1057, last: 1057, records: 60, wantRevision: 55, wantBump: 1002},
		"deletions compacted before":    {from: 48, to: 1048, last: 1048, records: 11, wantRevision: 50, wantBump: 1000},
		"deletions compacted afterward": {from: 53, to: 1055, last: 1055, records: 11, wantRevision: 55, wantBump: 1000},
		"writes after the bump":         {from: 55, to: 1055, last: 1056, records: 60, wantRevision: 1056, wantBump: 1000},
	} {
		restored := recovery.Source{BumpedFrom: c.from, BumpedTo: c.to, LastRecord: c.last, RestorePoint: c.last, Records: c.records, Keys: 10}
		record, data := RestorationOfFile(restored, before, after, 1000)
		if record.Revision != c.wantRevision || data.RestorePoint != c.wantRevision || record.Bump() != uint64(c.wantBump) {
			t.Errorf("%s: got %+v and data up to %d, want revision %d and the bump %d", name, record, data.RestorePoint, c.wantRevision, c.wantBump)
		}
	}
}

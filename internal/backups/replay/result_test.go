package replay

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

func TestFindDoubt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before     int64
		trace      trace
		rejections uint64
		witnessed  []uint64 // the number of rejections at each witness
		want       string
	}{
		"a trace at the end":              {trace: trace{revision: 5, index: 9}},
		"a later revision":                {trace: trace{revision: 6}, want: "revision 6"},
		"a later index":                   {trace: trace{index: 10}, want: "index 10"},
		"a trace after the target":        {before: 6, trace: trace{revision: 6, index: 10}},
		"a trace before the target":       {before: 7, trace: trace{revision: 6}, want: "revision 6"},
		"rejections without a witness":    {rejections: 3, want: "3 transactions"},
		"a rejection after all witnesses": {rejections: 3, witnessed: []uint64{1, 2}, want: "1 transaction"},
		"confirmed by the last witness":   {rejections: 3, witnessed: []uint64{1, 3}},
		"confirmed by the first witness":  {rejections: 3, witnessed: []uint64{3, 1}},
	} {
		r := &replay{Before: c.before, traces: []trace{c.trace}}
		own := &base{own: &source{}}
		a := attempt{base: own, revision: 5, position: wal.Position{Index: 9}, rejections: c.rejections}
		for _, rejections := range c.witnessed {
			a.testimonies = append(a.testimonies, testimony{witness: own, rejections: rejections})
		}
		if got := r.findDoubt(a); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got the doubt %q, want %q", name, got, c.want)
		}
	}
}

package backupjob

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ops/backupdir"
)

// The simulation's clusters never have the same data, but those of two real hosts can.
func TestMembersWithTheSameData(t *testing.T) {
	saved := time.Unix(1000, 0)
	w := &world{revision: 50}
	hash, _ := w.hashKV(t.Context(), origin{}, 50)
	earlier := func(started int64, isStable bool) backupdir.Series {
		member := &backupdir.Member{Started: time.Unix(started, 0), Term: 2, HashKV: hash, IsJobHostStable: isStable}
		return backupdir.Series{Newest: backupdir.Backup{Time: saved, Revision: 50, Member: member}}
	}
	forked := earlier(100, false)
	forked.Newest.Member.HashKV++
	restarted := backupdir.Member{Started: saved.Add(time.Hour), Term: 3}
	for name, c := range map[string]struct {
		member backupdir.Member
		all    []backupdir.Series
		want   int
	}{
		"the same process":            {backupdir.Member{Started: time.Unix(100, 0), Term: 2}, []backupdir.Series{earlier(100, true)}, 0},
		"a restart":                   {restarted, []backupdir.Series{earlier(100, false)}, 0},
		"different data, same start":  {backupdir.Member{Started: time.Unix(100, 0), Term: 2}, []backupdir.Series{forked}, -1},
		"a twin that ran meanwhile":   {backupdir.Member{Started: time.Unix(101, 0), Term: 3}, []backupdir.Series{earlier(100, false)}, -1},
		"a twin that is set up later": {backupdir.Member{Started: restarted.Started, Term: 2}, []backupdir.Series{earlier(100, false)}, -1},
		"a copy of a host's disk":     {restarted, []backupdir.Series{earlier(100, true)}, -1},
		"a restart of either twin":    {restarted, []backupdir.Series{earlier(100, false), earlier(101, false)}, -1},
		"no metrics":                  {backupdir.Member{Term: 3}, []backupdir.Series{earlier(100, false)}, -1},
		"a record from 65e0019c":      {restarted, []backupdir.Series{{Newest: backupdir.Backup{Time: saved, Revision: 50}}}, -1},
	} {
		j := &job{system: w, origin: origin{member: &c.member, revision: 50}}
		if got := j.provedSeries(t.Context(), c.all); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

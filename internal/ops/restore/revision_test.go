package restore

import (
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestNewPlanWarnsIfTheLastRevisionIsUnknown(t *testing.T) {
	for name, test := range map[string]struct {
		arrange func(s *situation)
		warns   bool
	}{
		"a new host":                      {arrange: func(*situation) {}, warns: true},
		"a member that has started empty": {arrange: func(s *situation) { s.local.live.RestorePoint = 1 }, warns: true},
		"an unrelated cluster":            {arrange: func(s *situation) { s.see("b", otherCluster).Revision = 90 }, warns: true},
		"the plan of a different node":    {arrange: func(s *situation) { s.createsPlan = false }},
		"local data":                      {arrange: func(s *situation) { s.local.live.RestorePoint = 90 }},
		"a running member":                {arrange: func(s *situation) { s.see("b", oldCluster).Revision = 90 }},
		"a journal":                       {arrange: func(s *situation) { s.record(datadir.Restore, recovery.Source{}) }},
		"a record of a plan":              {arrange: func(s *situation) { s.usedBefore = map[string]Plan{"": {revision: 90}} }},
	} {
		s := newSituation(t)
		s.createsPlan = true
		test.arrange(&s)
		if got := s.revisionNotices(time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC)); len(got) > 0 {
			t.Errorf("%s, with a correct clock: got %v", name, got)
		}
		if got := s.revisionNotices(time.Unix(0, 0)); (len(got) > 0) != test.warns {
			t.Errorf("%s: got %v, want a warning: %t", name, got, test.warns)
		}
	}
}

func TestPlanThatOutgrows32Bits(t *testing.T) {
	for _, test := range []struct {
		highest, start int64
		want           bool
	}{{90, 1 << 31, true}, {90, 1<<31 - 1, false}, {1 << 31, 1 << 32, false}} {
		s := newSituation(t)
		s.createsPlan = true
		s.source.RestorePoint = test.highest
		s.plan.revision = test.start
		if got := s.outgrows32Bits(); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

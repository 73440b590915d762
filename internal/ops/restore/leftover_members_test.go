package restore

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestOnlyANewPlanIsRefusedForLeftoverMembers(t *testing.T) {
	for name, c := range map[string]struct {
		arrange func(*situation)
		want    error
	}{
		"a new plan":          {func(*situation) {}, ErrNoMembers},
		"--force":             {func(s *situation) { s.force = true }, ErrNoMembers},
		"an existing plan":    {func(s *situation) { s.createsPlan = false }, nil},
		"an interrupted plan": {func(s *situation) { s.local.jobs = []job{s.job()}; s.local.Pending = &s.local.jobs[0].Job }, nil},
		"a different history": {func(s *situation) { s.local.live.RestorePoint = 9 }, nil},
		"an omitted member":   {func(s *situation) { s.leftoverMembers[0].Name = "" }, nil},
	} {
		s := newSituation(t)
		s.createsPlan = true
		s.leftoverMembers = []ledger.MemberSeat{{ID: 3, Name: "c"}}
		c.arrange(&s)
		if err := s.checkLeftoverMembers(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

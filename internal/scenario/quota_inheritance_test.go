package scenario

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestNewMembersGetARaisedQuota(t *testing.T) {
	const raise = "restart: {members: m1, etcd-flag: [quota-backend-bytes=9000]}; "
	const restore = "backup: b; wipe: all; restore: {name: b, members: 3}"
	for _, c := range []struct {
		size        int
		steps, want string
	}{
		{1, raise + restore, "quota-backend-bytes=9000"},
		{1, raise + "add: m3", "quota-backend-bytes=9000"},
		{1, strings.Replace(raise, "9000", "0", 1) + restore, "quota-backend-bytes=0"},
		{1, strings.Replace(raise, "9000", "500", 1) + restore, ""},
		{2, raise + restore, ""}, // the data fits into the quota of m2
	} {
		s, err := Parse("steps:\n- " + strings.ReplaceAll(c.steps, "; ", "\n- "))
		if err != nil {
			t.Fatal(err)
		}
		s.Setup.QuotaBytes = 1000
		sim := s.simulate(c.size, rand.New(rand.NewPCG(1, 0)))
		if _, err := sim.run(s.Steps); err != nil {
			t.Fatalf("%s: %v", c.steps, err)
		}
		if got := strings.Join(sim.state.FlagsOf("m3"), " "); got != c.want {
			t.Errorf("%d members, %s: m3 has the flags %q, want %q", c.size, c.steps, got, c.want)
		}
	}
}

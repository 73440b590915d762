package verify

import (
	"slices"
	"testing"
)

func TestExpectedSize(t *testing.T) {
	members := []MemberStatus{
		{Name: "a", Member: 1},
		{Name: "b", Member: 2},
		{Name: "c", Member: 3, Learner: true},
		{Name: "http://d:2379", Fault: "no response"}, // a user-specified URL that belongs to no known member
	}
	for name, c := range map[string]struct {
		recovery ExternalRecovery
		voters   int
		want     []Kind
	}{
		"as expected":        {ExternalRecovery{Size: &ExpectedSize{Voters: 2, Required: true}}, 2, nil},
		"larger":             {ExternalRecovery{Size: &ExpectedSize{Voters: 1, Required: true}}, 2, nil},
		"smaller":            {ExternalRecovery{Size: &ExpectedSize{Voters: 3, Required: true}}, 2, []Kind{TooFewMembers}},
		"smaller if allowed": {ExternalRecovery{Size: &ExpectedSize{Voters: 3}}, 2, []Kind{Hazard}},
		"separate member": {
			ExternalRecovery{Size: &ExpectedSize{Voters: 2, Required: true}, Elsewhere: []string{"b"}}, 1, []Kind{TooFewMembers, Split},
		},
		"unreachable member": {
			ExternalRecovery{Size: &ExpectedSize{Voters: 2, Required: true}, Unreached: []string{"b"}}, 2, []Kind{NoEvidence},
		},
	} {
		c.recovery.Members = members
		var got []Kind
		for _, f := range c.recovery.Causes() {
			got = append(got, f.Kind)
		}
		if voters := c.recovery.Voters(); voters != c.voters || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %d voters and findings %v, want %d and %v", name, voters, got, c.voters, c.want)
		}
	}
}

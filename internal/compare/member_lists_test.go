package compare

import (
	"fmt"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// memberList returns a member for each token. An empty token stands for a member that was added later.
func memberList(tokens ...identity.Token) (list []ledger.MemberSeat) {
	for i, token := range tokens {
		urls := []string{fmt.Sprintf("http://host%d:2380", i)}
		list = append(list, ledger.MemberSeat{ID: identity.ComputeMemberID(urls, token), PeerURLs: urls})
	}
	return list
}

func TestMembersWithTheSamePeerURLCountOnce(t *testing.T) {
	list := slices.Concat(memberList("old", "old", "old"), memberList("new", "new"))
	list[0].Learner = true
	got := DistinctMembers(list)
	if len(got) != 3 || got[0].Learner {
		t.Errorf("got %+v, want 3 voting members", got)
	}
}

func TestDefaultTokenIsRecognized(t *testing.T) {
	const usual = DefaultToken
	updated := memberList("", "")
	updated[0].ID = identity.ComputeMemberID([]string{DefaultPeerURL}, usual)
	for name, c := range map[string]struct {
		list           []ledger.MemberSeat
		founders, want int
	}{
		"all members":              {list: memberList(usual, usual, usual), founders: 3, want: 3},
		"one that the others join": {list: memberList(usual, "", ""), founders: 1, want: 1},
		"an updated default URL":   {list: updated, founders: 1, want: 1},
		"a new token":              {list: memberList("new", "new"), founders: 2},
	} {
		var founders []identity.MemberID
		for _, m := range c.list[:c.founders] {
			founders = append(founders, m.ID)
		}
		if got := WithDefaultToken(identity.ComputeClusterID(founders), c.list); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestWouldRepeatID(t *testing.T) {
	const usual = DefaultToken
	for name, c := range map[string]struct {
		backup            []ledger.MemberSeat
		restored, members int
		want              bool
	}{
		"all of a static cluster":       {backup: memberList(usual, usual, usual), restored: 3, members: 3, want: true},
		"all, tested at a smaller size": {backup: memberList(usual, usual, usual), restored: 2, members: 2, want: true},
		"one of a grown cluster":        {backup: memberList(usual, "", ""), restored: 1, members: 3, want: true},
		"all of a grown cluster":        {backup: memberList(usual, "", ""), restored: 3, members: 3},
		"one of a static cluster":       {backup: memberList(usual, usual, usual), restored: 1, members: 3},
		"a cluster without a peer":      {backup: memberList(usual), restored: 1, members: 3},
		"the cluster has its own token": {backup: memberList("own", "own"), restored: 2, members: 2},
		"the runbook has its own token": {backup: memberList("own", "own"), members: 2},
	} {
		if got := WouldRepeatID(c.backup, c.restored, c.members); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

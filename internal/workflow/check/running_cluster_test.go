package check

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
)

func TestLeftoverMembersAreNotExpected(t *testing.T) {
	c := &backupCheck{Drill: phase.New(spec.Spec{UserBackup: &spec.UserBackup{}}, phase.Options{})}
	for _, url := range []string{"http://a:2380", "http://b:2380", "http://a:2380", "http://b:2380"} {
		c.source.Members = append(c.source.Members, ledger.MemberSeat{PeerURLs: []string{url}})
	}
	if got := c.expectedSize().Voters; got != 2 {
		t.Errorf("got %d voting members, want 2", got)
	}
}

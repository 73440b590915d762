package restore

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// checkLeftoverMembers refuses to create a plan with members that exist only in the backup's database. They would count toward quorum.
func (s situation) checkLeftoverMembers() error {
	continuesPlan := !s.createsPlan || s.local.Pending != nil && s.local.last().plan == s.plan
	hasOtherHistory := s.local.live.RestorePoint > 1 && !s.localContinues
	isPlanned := func(m ledger.MemberSeat) bool { return s.members.index(m.Name) >= 0 }
	if continuesPlan || hasOtherHistory || !slices.ContainsFunc(s.leftoverMembers, isPlanned) {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(s.source.Members), func(m ledger.MemberSeat) bool {
		return slices.ContainsFunc(s.leftoverMembers, func(leftover ledger.MemberSeat) bool { return leftover.ID == m.ID })
	})
	return fmt.Errorf("%w: it includes %s, which this node's Raft state neither lists nor has removed. A restore with etcdctl 3.4 leaves "+
		"such members in the database, and they would count toward quorum.\nSpecify every real member. According to this node, that is `%s`",
		ErrNoMembers, memberfiles.DescribeMembers(s.leftoverMembers), memberFlags(others))
}

// memberFlags returns the --member flags for a backup's members, with a placeholder for a missing name.
func memberFlags(members []ledger.MemberSeat) string {
	var flags []string
	for _, m := range members {
		for _, url := range m.PeerURLs {
			flags = append(flags, "--member", cmp.Or(m.Name, "NAME")+"="+url)
		}
	}
	return shell.Join(flags...)
}

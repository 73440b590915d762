package restore

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/memberfiles"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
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
	return problem.Next(fmt.Errorf("%w: it includes %s, which the cluster did not have according to this node's Raft state. "+
		"--force-new-cluster or an old restore can leave such members in the database, and they would count toward quorum",
		ErrNoMembers, memberfiles.DescribeMembers(s.leftoverMembers)),
		"Specify every real member. According to this node, that is `%s`", memberFlags(others))
}

const noticeLeftover noticeKind = "leftover members"

// suspectNotices warns about members that may be leftovers, on a node whose files cannot decide that.
func suspectNotices(source recovery.Source) []notice {
	suspects := memberfiles.SuspectedLeftovers(source)
	if len(suspects) == 0 {
		return nil
	}
	return []notice{noticef(noticeLeftover, "The backup lists %s, but its copy of Raft's membership does not. A member that no longer "+
		"exists would count toward quorum. In that case, specify each real member with --member NAME=PEER-URL.",
		memberfiles.DescribeMembers(suspects))}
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

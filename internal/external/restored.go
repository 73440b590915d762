package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

var errOnlyLearners = errors.New("only learners respond, and their data cannot be compared. Specify a voting member")

// Restored is a cluster that was restored externally.
type Restored struct {
	Cluster *harness.Cluster // the voting members that respond
	// Recovery describes the members. It is set even if an error is returned.
	Recovery *verify.ExternalRecovery
	// Current is the same cluster, for reading its current keys.
	Current *Cluster
}

// InspectRestored describes a cluster that was restored externally from the given backup. It does not modify the cluster.
func InspectRestored(ctx context.Context, living fetch.Living, source recovery.Source) (Restored, error) {
	members, err := survey(ctx, living, discoverByID)
	restored, err := describe(ctx, living, source, members, err)
	restored.Recovery.Program = "the restore"
	restored.Recovery.ReadOnly = true
	return restored, err
}

// describe converts the members and the error that survey returned.
func describe(ctx context.Context, living fetch.Living, source recovery.Source, members []fetch.MemberStatus, err error) (Restored, error) {
	run := &verify.ExternalRecovery{}
	restored := Restored{Recovery: run}
	run.Members = evidenceStatuses(members, source)
	if errors.Is(err, fetch.ErrPassword) {
		return restored, fmt.Errorf("%w. A restore reverts passwords to their state at the time of the backup", err)
	}
	if err != nil {
		return restored, err
	}
	voters := slices.DeleteFunc(slices.Clone(members), func(m fetch.MemberStatus) bool { return m.Fault != "" || m.Learner })
	if len(voters) == 0 {
		return restored, errOnlyLearners
	}
	// The first member is compared with the backup. The others may lack its revision if they were restored from different data.
	slices.SortStableFunc(voters, func(a, b fetch.MemberStatus) int { return cmp.Compare(b.Revision, a.Revision) })
	run.Ahead = ahead(voters)
	run.Old = isBackupOrigin(voters, source)
	if !run.Old {
		run.Warnings = TokenWarnings(voters[0].Cluster, voters[0].List)
	}
	restored.Current = &Cluster{Living: living, Members: members, From: voters[0]}
	run.Note(run.Members)
	restored.Current.classifyUnresponsive(ctx, run)
	restored.Cluster = harness.Attach(voters[0].Cluster, startedOf(voters), harness.Access{Login: living.Login, TLS: living.TLS})
	return restored, nil
}

// classifyUnresponsive records the voting members that cannot be compared. Such a member is missing if its peers have no connection to it
// either. Otherwise it may be running and merely unreachable from here.
func (c *Cluster) classifyUnresponsive(ctx context.Context, run *verify.ExternalRecovery) {
	run.Missing = nil
	unresponsive := slices.DeleteFunc(slices.Clone(c.Members), func(m fetch.MemberStatus) bool { return m.Fault == "" || m.Learner })
	if len(unresponsive) == 0 {
		return
	}
	connected := c.connectedPeers(ctx)
	for _, m := range unresponsive {
		name := cmp.Or(m.Name, m.Endpoint)
		switch {
		case m.Refused:
			run.Refused = append(run.Refused, m.Fault)
		case connected != nil && m.Member != 0 && !connected[m.Member]:
			run.Missing = append(run.Missing, name)
		default:
			run.Unreached = append(run.Unreached, name)
		}
	}
}

// ahead returns the members whose revision is higher than that of the last member at the same Raft index. The members must be sorted by
// descending revision.
func ahead(members []fetch.MemberStatus) (names []string) {
	last := members[len(members)-1]
	for _, m := range members {
		if m.Settled && last.Settled && m.Applied == last.Applied && m.Revision > last.Revision {
			names = append(names, cmp.Or(m.Name, m.Endpoint))
		}
	}
	return names
}

// startedOf converts the statuses to the form that harness.Attach takes.
func startedOf(members []fetch.MemberStatus) (started []harness.Started) {
	for i, m := range members {
		member := harness.Started{Seat: harness.Seat{Name: m.Name}, ID: m.Member, Endpoint: harness.Endpoint{Client: m.Endpoint}}
		if !harness.ValidName(m.Name) { // the name is used for a directory
			member.Seat.Name = fmt.Sprintf("member-%d", i+1)
		}
		if urls := fetch.Listed(m.List, m.Member).GetPeerURLs(); len(urls) > 0 {
			member.Seat.PeerURL = urls[0]
		}
		started = append(started, member)
	}
	return started
}

// isBackupOrigin reports whether the backup was taken from this cluster: a member has an ID that the backup lists, and all members continue
// the backup's Raft log.
func isBackupOrigin(members []fetch.MemberStatus, source recovery.Source) bool {
	listed := false
	for _, m := range members {
		newRevisions := m.Revision - source.RestorePoint
		if newRevisions < 0 {
			continue // the member has less data than the backup, which the verdict reports
		}
		earliest := verify.LogPosition{Applied: source.RaftIndex + uint64(newRevisions)} // each revision takes at least one Raft entry
		current := verify.LogPosition{Cluster: m.Cluster, Applied: m.Applied}
		if source.RaftIndex == 0 || !current.Continues(earliest) {
			return false
		}
		listed = listed || slices.Contains(source.MemberIDs(), m.Member)
	}
	return listed
}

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

var errOnlyLearners = errors.New("only learners answer, and their data cannot be compared; name a voting member")

// Restored is a cluster that somebody else has restored.
type Restored struct {
	Cluster *harness.Cluster // its voting members that answer
	// Run describes the members. It is also set beside an error.
	Run *verify.ExternalRecovery
	// Now is the same cluster, to read the keys that it has now.
	Now *Cluster
}

// InspectRestored describes a cluster that somebody else has restored from this source. It only reads.
func InspectRestored(ctx context.Context, living fetch.Living, source recovery.Source) (Restored, error) {
	members, err := survey(ctx, living, discoverByID)
	restored, err := describe(ctx, living, source, members, err)
	restored.Run.Program = "the restore"
	restored.Run.ReadOnly = true
	return restored, err
}

// describe converts the results of survey.
func describe(ctx context.Context, living fetch.Living, source recovery.Source, members []fetch.MemberStatus, err error) (Restored, error) {
	run := &verify.ExternalRecovery{}
	found := Restored{Run: run}
	run.Members = seen(members, source)
	if errors.Is(err, fetch.ErrPassword) {
		return found, fmt.Errorf("%w; a restore brings back the passwords of the time of the backup", err)
	}
	if err != nil {
		return found, err
	}
	voters := slices.DeleteFunc(slices.Clone(members), func(m fetch.MemberStatus) bool { return m.Fault != "" || m.Learner })
	if len(voters) == 0 {
		return found, errOnlyLearners
	}
	// The first one is compared with the backup. Others may not have its revision, if they were not restored alike.
	slices.SortStableFunc(voters, func(a, b fetch.MemberStatus) int { return cmp.Compare(b.Revision, a.Revision) })
	run.Ahead, run.Old = ahead(voters), isOwn(voters, source)
	if !run.Old {
		run.Warnings = TokenWarnings(voters[0].Cluster, voters[0].List)
	}
	found.Now = &Cluster{Living: living, Members: members, From: voters[0]}
	run.Note(run.Members)
	found.Now.noteSilent(ctx, run)
	found.Cluster = harness.Attach(voters[0].Cluster, startedOf(voters), harness.Access{Login: living.Login, TLS: living.TLS})
	return found, nil
}

// noteSilent notes the voting members that were not compared. Such a member is missing if the others have no connection with it, either.
// Otherwise it may run, and only not answer here.
func (c *Cluster) noteSilent(ctx context.Context, run *verify.ExternalRecovery) {
	run.Missing = nil
	silent := slices.DeleteFunc(slices.Clone(c.Members), func(m fetch.MemberStatus) bool { return m.Fault == "" || m.Learner })
	if len(silent) == 0 {
		return
	}
	links := c.connected(ctx)
	for _, m := range silent {
		name := cmp.Or(m.Name, m.Endpoint)
		switch {
		case m.Refused:
			run.Refused = append(run.Refused, m.Fault)
		case links != nil && m.Member != 0 && !links[m.Member]:
			run.Missing = append(run.Missing, name)
		default:
			run.Unreached = append(run.Unreached, name)
		}
	}
}

// ahead returns the members with a higher revision than the last one has after the same raft entries. The first has the highest revision.
func ahead(members []fetch.MemberStatus) (names []string) {
	last := members[len(members)-1]
	for _, m := range members {
		if m.Settled && last.Settled && m.Applied == last.Applied && m.Revision > last.Revision {
			names = append(names, cmp.Or(m.Name, m.Endpoint))
		}
	}
	return names
}

// startedOf returns the members with their names and peer URLs.
func startedOf(members []fetch.MemberStatus) (started []harness.Started) {
	for i, m := range members {
		one := harness.Started{Seat: harness.Seat{Name: m.Name}, ID: m.Member, Endpoint: harness.Endpoint{Client: m.Endpoint}}
		if !harness.ValidName(m.Name) { // a folder is named after it
			one.Seat.Name = fmt.Sprintf("member-%d", i+1)
		}
		if urls := fetch.Listed(m.List, m.Member).GetPeerURLs(); len(urls) > 0 {
			one.Seat.PeerURL = urls[0]
		}
		started = append(started, one)
	}
	return started
}

// isOwn reports whether the backup was taken from this cluster: a member has an ID that the backup lists, and all members continue the
// backup's Raft log.
func isOwn(members []fetch.MemberStatus, source recovery.Source) bool {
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

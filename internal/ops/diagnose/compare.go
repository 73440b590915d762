package diagnose

import (
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// compareData marks the members whose data differs from that of a majority of all voters. A CORRUPT alarm does not show whose data is
// wrong, because the leader raises it for whichever member differs from its own (PeriodicCheck in etcd's server/etcdserver/corrupt.go).
func (c *cluster) compareData() {
	for i := range c.members {
		m := &c.members[i]
		others := c.members.where(func(other Member) bool { return c.differ(*m, other) })
		isOutvoted := others.has(func(other Member) bool {
			agreeing := others.voters().where(func(o Member) bool { return c.canCompare(o, other) && !c.differ(o, other) })
			return len(agreeing) >= c.members.majority()
		})
		if !m.is(Serving, NoQuorum) || !isOutvoted {
			continue
		}
		m.State = Corrupt
		m.Detail = "its data differs from the majority's"
		hasHighestRevision := m.response.Status.Settled && !others.has(func(other Member) bool { return other.Revision >= m.Revision })
		if hasHighestRevision || !others.has(func(other Member) bool { return !c.isBehind(other, *m) }) {
			m.State = Ahead
		}
	}
}

// differ reports whether two members are known to have different data. A hash covers only the revisions that both have, so it cannot show
// that one of them has made fewer revisions from the same Raft entries, as after a restore that has reached only some members.
func (c cluster) differ(a, b Member) bool {
	hashesDiffer := c.hasHashes(a, b) && c.Hashes[a.ID] != c.Hashes[b.ID]
	isEitherBehind := c.isBehind(a, b) || c.isBehind(b, a)
	revisionsDiffer := isAtSameEntry(a, b) && a.response.Status.Revision != b.response.Status.Revision
	return hashesDiffer || isEitherBehind || revisionsDiffer
}

func (c cluster) isBehind(a, b Member) bool { return c.Revisions[a.ID].IsBehind(c.Revisions[b.ID]) }

func (c cluster) canCompare(a, b Member) bool {
	hasRevisions, _ := c.Revisions[a.ID].Compare(c.Revisions[b.ID])
	return hasRevisions || c.hasHashes(a, b) || isAtSameEntry(a, b)
}

// uncompared returns the voting members with quorum whose hash or revision was not compared with that of another member.
func (c cluster) uncompared() (names []string) {
	serving := c.members.in(Serving).voters()
	for _, m := range serving {
		isCompared := func(other Member) bool {
			hasRevision := c.Revisions[m.ID].Fault == "" || isAtSameEntry(m, other)
			return other.ID != m.ID && c.hasHashes(m, other) && hasRevision
		}
		if len(serving) > 1 && !serving.has(isCompared) {
			names = append(names, m.Name)
		}
	}
	return names
}

func (c cluster) hasHashes(a, b Member) bool {
	_, hasA := c.Hashes[a.ID]
	_, hasB := c.Hashes[b.ID]
	return hasA && hasB
}

// isAtSameEntry reports whether two members with quorum have applied the same entries.
func isAtSameEntry(a, b Member) bool {
	isSettled := func(m Member) bool { return m.response.Quorum && m.response.Status.Settled && !m.is(Separate) }
	return isSettled(a) && isSettled(b) && a.response.Status.Applied == b.response.Status.Applied
}

// hasDifferences reports whether any two members are known to have different data.
func (c cluster) hasDifferences() bool {
	return c.members.has(func(a Member) bool { return c.members.has(func(b Member) bool { return c.differ(a, b) }) })
}

// comparisonNotes names the serving members whose data was not compared. They apply to every condition, because a replacement copies one of
// those members, and a restart or a disarmed alarm lets clients use their data.
func (c cluster) comparisonNotes() (notes []string) {
	if names := c.uncompared(); len(names) > 0 {
		notes = append(notes, fmt.Sprintf("Not all members' data could be compared (skipped: %s). To compare it, run `%s check` with the "+
			"members' client URLs.", shell.Escape(strings.Join(names, ", ")), c.Program))
	}
	if learners := c.members.in(Serving).where(func(m Member) bool { return m.Learner }); len(learners) > 0 {
		notes = append(notes, fmt.Sprintf("The data of %s was not compared, because etcd does not serve a learner's hash.",
			series(learners.names())))
	}
	return notes
}

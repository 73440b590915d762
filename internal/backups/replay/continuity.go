package replay

import (
	"bytes"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// A backup has no cluster ID, and indexes and terms start again after a restore. Whether the WALs continue a base therefore depends on the
// members, the position and the data. Any of them can disprove it, but only the data can prove it.

// checkContinuity returns an error if the WALs provably do not continue the base. It does no I/O.
func (p plan) checkContinuity(sources []*source) error {
	b := p.base
	if b.isEmpty() {
		return p.checkStartsEmpty(sources)
	}
	if b.position.Index == 0 {
		return problem.Next(fmt.Errorf("%w: %s has no Raft index", ErrForeign, shell.Path(b.name)), "Use a different backup")
	}
	foreign := func(s *source, why string, args ...any) error {
		return problem.Next(fmt.Errorf("%w: %s does not continue %s, because %s",
			ErrForeign, shell.Path(s.name), shell.Path(b.name), fmt.Sprintf(why, args...)),
			"Use a backup and WALs from the same cluster, with no restore in between")
	}
	known := p.everMembers()
	for _, s := range sources {
		term := s.Term(b.position.Index)
		mayHaveJoinedInGap := p.stop != nil && term == 0 && s.Last().Index >= b.position.Index
		isUnlisted := s.Member != 0 && !known[s.Member]
		isStranger := isUnlisted && !mayHaveJoinedInGap && s != b.own
		termsAreFinal := term != 0 && b.position.Term != 0 && s.Commit >= b.position.Index
		hasOtherTerm := termsAreFinal && term != b.position.Term
		switch {
		case isStranger:
			return foreign(s, "its member %s was never part of that cluster", s.Member)
		case s.bumpedTo > b.source.RestorePoint:
			return foreign(s, "its cluster was restored at revision %d, after the backup was taken", s.bumpedTo)
		case hasOtherTerm:
			return foreign(s, "its entry %d is from term %d instead of %d", b.position.Index, term, b.position.Term)
		}
	}
	if b.overlap.conflict != "" {
		return foreign(b.overlapping(sources), "%s", b.overlap.conflict)
	}
	return nil
}

// checkStartsEmpty returns an error unless the WALs reach back to an empty database.
func (p plan) checkStartsEmpty(sources []*source) error {
	if i := slices.IndexFunc(sources, func(s *source) bool { return s.Restored }); i >= 0 {
		return problem.Next(fmt.Errorf("%w: the cluster of %s was restored from a backup, so its WAL lacks that backup's data",
			ErrGap, shell.Path(sources[i].name)), "Specify a backup that was taken after the restore")
	}
	switch {
	case len(p.committed) > 0 && slices.ContainsFunc(sources, func(s *source) bool { return s.StartsEmpty() }):
		return nil
	case p.stop != nil:
		return p.stop
	}
	return problem.Next(fmt.Errorf("%w: no WAL provably starts with an empty cluster", ErrGap), "Specify a backup")
}

// everMembers returns the members of the base, and those that the chain adds.
func (p plan) everMembers() map[identity.MemberID]bool {
	c := p.cluster.clone()
	for _, change := range p.changes() {
		c.apply(change)
	}
	known := c.removed
	for _, members := range []map[identity.MemberID]member{c.members, c.spare} {
		for id := range members {
			known[id] = true
		}
	}
	return known
}

// continuityDoubt returns why it is not proven that the WALs continue the base, or "".
func (b *base) continuityDoubt() string {
	if b.doubt != "" {
		return b.doubt
	}
	if b.isEmpty() || b.own != nil || b.overlap.isProof {
		return ""
	}
	return fmt.Sprintf("nothing proves that the WALs continue %s, because they share no write with it. "+
		"Add an intact database of a member, or use a newer backup", shell.Path(b.name))
}

// overlapping returns the WAL that has the base's last entry and reaches back furthest from it, or nil.
func (b *base) overlapping(sources []*source) (longest *source) {
	var earliest uint64
	for _, s := range sources {
		first, _ := s.Span(b.position.Index)
		if first == 0 { // the WAL has only a Raft snapshot there
			first = b.position.Index + 1
		}
		if s.hasEntry(b.position) && (longest == nil || first < earliest) {
			longest = s
			earliest = first
		}
	}
	return longest
}

// hasEntry reports whether the WAL has the entry at a database's position. If the position has no term, any committed entry matches.
func (s *source) hasEntry(at wal.Position) bool {
	term := s.Term(at.Index)
	if at.Term == 0 {
		return term != 0 && s.Commit >= at.Index
	}
	return term == at.Term
}

// overlap is the result of comparing a base's newest put with the requests up to its index.
type overlap struct {
	// conflict says how they differ. It is empty if they may agree.
	conflict string
	// isProof is set if they agree in a way that is no coincidence.
	isProof bool
}

// findOverlap sets the base's overlap. For isSameCluster, see Options.IsSameCluster.
func (b *base) findOverlap(sources []*source, isSameCluster bool) error {
	s := b.overlapping(sources)
	if s == nil {
		return nil
	}
	recent, err := readRecentPuts(b, s)
	first, _ := s.Span(b.position.Index)
	hasPuts := b.newestPut.revision > 0
	hasWholeHistory := first == 1 && s.StartsEmpty()
	// After a compaction, a base may lack a put because its key was deleted.
	keepsEveryLaterPut := b.newestPut.revision > b.source.Compacted || b.source.Compacted == 0
	lacksPut := recent.lastLasting > 0 || recent.lastCertain > 0 && keepsEveryLaterPut
	mustHaveLoggedPut := recent.last > 0 && keepsEveryLaterPut && !recent.mayAllHaveFailed(b)
	hasUnloggedPut := hasPuts && (hasWholeHistory || mustHaveLoggedPut)
	switch {
	case recent.includeNewest && lacksPut:
		b.overlap.conflict = fmt.Sprintf("the backup lacks the write of entry %d, although its Raft index is %d. "+
			"etcd 3.5.0 to 3.5.2 can save such a backup", recent.lastCertain, b.position.Index)
	case isSameCluster:
		b.overlap.isProof = true
	case !recent.includeNewest && (lacksPut || hasUnloggedPut):
		b.overlap.conflict = fmt.Sprintf("the writes up to its entry %d do not include the backup's newest one", b.position.Index)
	default:
		b.overlap.isProof = recent.includeNewest || hasWholeHistory
	}
	return err
}

// recentPuts describes the puts up to a base's index, back to the base's newest put. An index is 0 if there is no such put.
type recentPuts struct {
	includeNewest bool
	// last is the index of the last request that may put a key, and lastCertain of the last one that certainly has.
	last, lastCertain uint64
	// lastLasting is lastCertain if no later request can have deleted a key.
	lastLasting uint64
}

// mayAllHaveFailed reports whether the base is a member's own database, for which conditional or rejected puts are the likelier reason
// for their absence than a different history.
func (r recentPuts) mayAllHaveFailed(b *base) bool { return b.own != nil && r.lastCertain == 0 }

func readRecentPuts(b *base, s *source) (recent recentPuts, err error) {
	const step = 4096
	first, _ := s.Span(b.position.Index)
	mayBeRejected := b.source.AuthEnabled || len(b.source.Alarms) > 0
	mayBeDeleted := false
	for last := b.position.Index; first > 0 && last >= first; last -= min(last, step) {
		var requests []loggedRequest
		err := s.Read(last-min(last, step)+1, last, func(e wal.Entry) error {
			if kind := e.Kind(); e.Index >= first && (kind == wal.KeyRequest || kind == wal.OtherRequest) {
				requests = append(requests, summarize(e, b.newestPut))
			}
			return nil
		})
		if err != nil {
			return recent, err
		}
		for _, r := range slices.Backward(requests) {
			if recent.includeNewest = r.putsNewest; recent.includeNewest {
				return recent, nil
			}
			mayBeRejected = mayBeRejected || r.liftsRejections
			mayBeDeleted = mayBeDeleted || r.mayDelete
			if r.hasPut {
				recent.last = max(recent.last, r.index)
			}
			if r.isCertain && !mayBeRejected {
				recent.lastCertain = max(recent.lastCertain, r.index)
				if !mayBeDeleted {
					recent.lastLasting = recent.lastCertain
				}
			}
		}
	}
	return recent, nil
}

// loggedRequest is what readRecentPuts needs to know about a request.
type loggedRequest struct {
	index           uint64
	hasPut          bool
	isCertain       bool // it puts a key unless an alarm or a permission prevents that
	putsNewest      bool
	mayDelete       bool
	liftsRejections bool // earlier requests may have been rejected for a reason that no longer applies
}

func summarize(e wal.Entry, newest record) loggedRequest {
	request := e.Request()
	put := request.GetPut()
	var puts []*pb.PutRequest
	mayDelete := request.GetDeleteRange() != nil || request.GetLeaseRevoke() != nil
	if put != nil {
		puts = append(puts, put)
	}
	for _, op := range operationsIn(request.GetTxn()) {
		if op.GetRequestPut() != nil {
			puts = append(puts, op.GetRequestPut())
		}
		mayDelete = mayDelete || op.GetRequestDeleteRange() != nil
	}
	return loggedRequest{
		index:     e.Index,
		hasPut:    len(puts) > 0,
		isCertain: put != nil && !dependsOnState(put),
		putsNewest: newest.revision > 0 && slices.ContainsFunc(puts, func(put *pb.PutRequest) bool {
			return bytes.Equal(put.GetKey(), newest.key) && (put.GetIgnoreValue() || bytes.Equal(put.GetValue(), newest.value))
		}),
		mayDelete:       mayDelete,
		liftsRejections: request.GetAlarm().GetAction() == pb.AlarmRequest_DEACTIVATE || request.GetAuthDisable() != nil,
	}
}

// dependsOnState reports whether a put fails unless its lease or its key exists.
func dependsOnState(put *pb.PutRequest) bool {
	return put.GetLease() != 0 || put.GetIgnoreValue() || put.GetIgnoreLease()
}

// operationsIn returns the operations that a transaction and its nested transactions may execute.
func operationsIn(txn *pb.TxnRequest) (ops []*pb.RequestOp) {
	for _, op := range slices.Concat(txn.GetSuccess(), txn.GetFailure()) {
		ops = append(append(ops, op), operationsIn(op.GetRequestTxn())...)
	}
	return ops
}

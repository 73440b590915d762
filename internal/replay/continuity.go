package replay

import (
	"bytes"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/wal"
)

// checkContinuity returns an error unless the WALs continue the base. A backup has no cluster ID, and indexes and terms start again after
// a restore, so the members and the data are compared too.
func checkContinuity(b *base, sources []*source, c chain) error {
	if b.isEmpty() {
		if i := slices.IndexFunc(sources, func(s *source) bool { return s.Restored }); i >= 0 {
			return fmt.Errorf("%w: the cluster of %s was restored from a backup, so its WAL lacks that backup's data. "+
				"Specify a backup that was taken after the restore", ErrGap, shell.Path(sources[i].name))
		}
		return nil
	}
	if b.position.Index == 0 {
		return fmt.Errorf("%w: %s has no Raft index. Use a different backup", ErrForeign, shell.Path(b.name))
	}
	known, err := everMembers(b, c)
	if err != nil {
		return err
	}
	foreign := func(s *source, why string, args ...any) error {
		return fmt.Errorf("%w: %s does not continue %s, because %s. Use a backup and WALs from the same cluster, with no restore in between",
			ErrForeign, shell.Path(s.name), shell.Path(b.name), fmt.Sprintf(why, args...))
	}
	var longest *source // the WAL that reaches back furthest from the base
	for _, s := range sources {
		term := s.Term(b.position.Index)
		switch {
		// A member that joined after a gap is unknown.
		case s.Member != 0 && !known[s.Member] && (c.stop == nil || term != 0 || s.Last().Index < b.position.Index):
			return foreign(s, "its member %s was never part of that cluster", s.Member)
		case s.bumpedTo > b.source.RestorePoint:
			return foreign(s, "its cluster was restored at revision %d, after the backup was taken", s.bumpedTo)
		case term == 0 || s.Commit < b.position.Index && term != b.position.Term: // it may be an entry that the cluster has discarded
		case b.position.Term != 0 && term != b.position.Term:
			return foreign(s, "its entry %d is from term %d instead of %d", b.position.Index, term, b.position.Term)
		case longest == nil || s.First() < longest.First():
			longest = s
		}
	}
	if longest == nil {
		if len(c.committed)+len(c.tail) == 0 && c.stop == nil {
			return fmt.Errorf("%w: the WAL ends before %s, at whose Raft index %d it has no matching entry. The backup is newer, or it is from "+
				"before a restore. Use the backup as it is, or specify a different one", ErrForeign, shell.Path(b.name), b.position.Index)
		}
		return nil
	}
	why, err := compareData(b, longest)
	if why != "" {
		return foreign(longest, "%s", why)
	}
	return err
}

// everMembers returns the members of the base, and those that the chain adds.
func everMembers(b *base, c chain) (map[identity.MemberID]bool, error) {
	cl := b.cluster.clone()
	err := each(slices.Concat(c.committed, c.tail), func(e wal.Entry) error {
		if e.Type == wal.EntryConfChange {
			cl.apply(e)
		}
		return nil
	})
	known := cl.removed
	for _, members := range []map[identity.MemberID]member{cl.members, cl.spare} {
		for id := range members {
			known[id] = true
		}
	}
	return known, err
}

// compareData compares the base's newest put with the requests up to its index. It returns how they differ, or "".
func compareData(b *base, s *source) (string, error) {
	const step = 4096
	first, _ := s.Span(b.position.Index)
	newest := b.newestPut
	// Unless the history since the newest put is complete, a later put may have been deleted and compacted.
	isComplete := newest.revision > b.source.Compacted || b.source.Compacted == 0
	mayBeRejected := b.source.AuthEnabled || len(b.source.Alarms) > 0
	var lastPut, lastCertainPut uint64
	found := false
	for last := b.position.Index; first > 0 && last >= first && !found; last -= min(last, step) {
		var requests []loggedRequest
		err := s.Read(last-min(last, step)+1, last, func(e wal.Entry) error {
			if kind := e.Kind(); e.Index >= first && (kind == wal.KeyRequest || kind == wal.OtherRequest) {
				requests = append(requests, summarize(e, newest))
			}
			return nil
		})
		if err != nil {
			return "", err
		}
		for _, r := range slices.Backward(requests) {
			if found = r.putsNewest; found {
				break
			}
			mayBeRejected = mayBeRejected || r.liftsRejections
			if r.hasPut {
				lastPut = max(lastPut, r.index)
			}
			if r.isCertain && !mayBeRejected {
				lastCertainPut = max(lastCertainPut, r.index)
			}
		}
	}
	switch {
	case !isComplete:
	case found && lastCertainPut > 0:
		return fmt.Sprintf("the backup lacks the write of entry %d, although its Raft index is %d. etcd 3.5.0 to 3.5.2 can save such a backup",
			lastCertainPut, b.position.Index), nil
	case !found && (lastCertainPut > 0 || lastPut > 0 && newest.revision > 0):
		return fmt.Sprintf("the writes up to its entry %d do not include the backup's newest one", b.position.Index), nil
	}
	return "", nil
}

// loggedRequest is what compareData needs to know about a request.
type loggedRequest struct {
	index           uint64
	hasPut          bool
	isCertain       bool // it puts a key unless an alarm or a permission prevents that
	putsNewest      bool
	liftsRejections bool // earlier requests may have been rejected for a reason that no longer applies
}

func summarize(e wal.Entry, newest record) loggedRequest {
	request := e.Request()
	put := request.GetPut()
	puts := putsIn(put, request.GetTxn())
	return loggedRequest{
		index:     e.Index,
		hasPut:    len(puts) > 0,
		isCertain: put != nil && put.GetLease() == 0 && !put.GetIgnoreValue() && !put.GetIgnoreLease(),
		putsNewest: newest.revision > 0 && slices.ContainsFunc(puts, func(put *pb.PutRequest) bool {
			return bytes.Equal(put.GetKey(), newest.key) && (put.GetIgnoreValue() || bytes.Equal(put.GetValue(), newest.value))
		}),
		liftsRejections: request.GetAlarm().GetAction() == pb.AlarmRequest_DEACTIVATE || request.GetAuthDisable() != nil,
	}
}

// putsIn returns the puts that a request may execute.
func putsIn(put *pb.PutRequest, txn *pb.TxnRequest) (puts []*pb.PutRequest) {
	if put != nil {
		puts = append(puts, put)
	}
	for _, op := range slices.Concat(txn.GetSuccess(), txn.GetFailure()) {
		puts = append(puts, putsIn(op.GetRequestPut(), op.GetRequestTxn())...)
	}
	return puts
}

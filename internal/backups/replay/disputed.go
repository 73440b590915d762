package replay

import (
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// A transaction is disputed if it writes, and reads a revision that is compacted or in the future. Before etcd 3.7, the member that served
// it rejected it, and the others applied its writes. The WAL does not show which member that was.

// countDisputed counts the entry if it may be a disputed transaction. It must be called before the entry is applied.
func (a *applier) countDisputed(ctx context.Context, e wal.Entry) (err error) {
	if etcdversion.ChecksReadsOnEveryMember(a.final.version) {
		return nil
	}
	txn := e.Request().GetTxn()
	for _, read := range slices.Concat(revisionsRead(txn.GetSuccess()), revisionsRead(txn.GetFailure())) {
		if read > a.revision { // which is only the last one that was observed
			if a.revision, err = a.follower.revision(ctx); err != nil {
				return err
			}
		}
		if read > a.revision || read < max(a.base.source.Compacted, a.compacted) {
			a.disputed++
			break
		}
	}
	return nil
}

// revisionsRead returns the explicit revisions that a branch of a transaction reads, if that branch may write. Every member checks the
// reads of a nested transaction (removeNeedlessRangeReqs in etcd 3.6's server/etcdserver).
func revisionsRead(branch []*pb.RequestOp) (revisions []int64) {
	if !slices.ContainsFunc(branch, func(op *pb.RequestOp) bool { return op.GetRequestRange() == nil }) {
		return nil
	}
	for _, op := range branch {
		if revision := op.GetRequestRange().GetRevision(); revision != 0 {
			revisions = append(revisions, revision)
		}
	}
	return revisions
}

// unconfirmedDisputes returns the number of disputed transactions that came after every witness.
func (a attempt) unconfirmedDisputes() int {
	confirmed := 0
	for _, t := range a.testimonies {
		confirmed = max(confirmed, t.disputed)
	}
	return a.disputed - confirmed
}

package load

import (
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// writeResult is the parsed response to an operation.
type writeResult struct {
	header *pb.ResponseHeader
	// createdRevision reports whether this write created the revision in the header. A write that changes nothing creates no revision; see
	// server/storage/mvcc/kvstore_txn.go (storeTxnWrite.End) and server/etcdserver/txn/txn.go (txn).
	createdRevision bool
	deleted         []int64       // number of keys that each edit deleted
	ttl             time.Duration // granted TTL, for a lease grant
	tookElse        bool          // the transaction executed its Else branch
	reads           []readResult  // the shared keys that the response returned
}

// readResult is a read within a transaction together with its response. The previous key-value pairs that a put or delete returns are also
// represented as a read.
type readResult struct {
	request  ledger.Read
	response *pb.RangeResponse
}

// parseResponse matches the parts of resp to the steps that were sent.
func (o operation) parseResponse(steps []step, resp clientv3.OpResponse) writeResult {
	header, txn := o.asTxnResponse(resp)
	result := writeResult{header: header, deleted: make([]int64, len(o.edits)), tookElse: !txn.Succeeded}
	if result.tookElse {
		for i, part := range txn.Responses {
			result.reads = append(result.reads, readResult{request: o.elseReads[i], response: part.GetResponseRange()})
		}
		return result
	}
	for i, part := range txn.Responses {
		s := steps[i]
		returned := part.GetResponseRange()
		if put := part.GetResponsePut(); put != nil {
			result.createdRevision = true
			returned = asRangeResponse(put.PrevKv)
		}
		if del := part.GetResponseDeleteRange(); del != nil {
			result.createdRevision = result.createdRevision || del.Deleted > 0
			o.countDeleted(result.deleted[s.start:s.end], s, del)
			returned = asRangeResponse(del.PrevKvs...)
			returned.Count = del.Deleted
		}
		if s.read.Key != "" {
			s.read.Previous = s.end > s.start // the step is a write, so it returned the previous values
			// The response shows the keys as they were before this step, so it does not reflect this edit or any later one.
			for _, e := range o.edits[s.start:] {
				s.read.ChangedLater = append(s.read.ChangedLater, ledger.Key(e.key))
			}
			result.reads = append(result.reads, readResult{request: s.read, response: returned})
		}
	}
	// If the transaction changed nothing, its reads are ordinary reads at the revision in the header.
	for i := range result.reads {
		request := &result.reads[i].request
		request.InTxn = result.createdRevision
		if !result.createdRevision {
			request.ChangedLater = nil
		}
	}
	return result
}

// asTxnResponse returns the header of resp and the transaction response that contains the operation's steps. It represents a single put or
// delete as a successful transaction with one step.
func (o operation) asTxnResponse(resp clientv3.OpResponse) (*pb.ResponseHeader, *pb.TxnResponse) {
	if put := (*pb.PutResponse)(resp.Put()); put != nil {
		part := &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: put}}
		return put.Header, &pb.TxnResponse{Succeeded: true, Responses: []*pb.ResponseOp{part}}
	}
	if del := (*pb.DeleteRangeResponse)(resp.Del()); del != nil {
		part := &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: del}}
		return del.Header, &pb.TxnResponse{Succeeded: true, Responses: []*pb.ResponseOp{part}}
	}
	txn := (*pb.TxnResponse)(resp.Txn())
	if o.nested {
		return txn.Header, txn.Responses[0].GetResponseTxn()
	}
	return txn.Header, txn
}

// countDeleted stores in counts the number of keys that each edit of a delete step deleted.
func (o operation) countDeleted(counts []int64, s step, resp *pb.DeleteRangeResponse) {
	if s.read.End == "" { // a single key
		counts[0] = resp.Deleted
		return
	}
	for i, e := range o.edits[s.start:s.end] {
		if slices.ContainsFunc(resp.PrevKvs, func(kv *mvccpb.KeyValue) bool { return string(kv.Key) == e.key }) {
			counts[i] = 1
		}
	}
}

// asRangeResponse wraps the previous key-value pairs of a write in a range response. It ignores nil pairs.
func asRangeResponse(kvs ...*mvccpb.KeyValue) *pb.RangeResponse {
	kvs = slices.DeleteFunc(kvs, func(kv *mvccpb.KeyValue) bool { return kv == nil })
	return &pb.RangeResponse{Kvs: kvs, Count: int64(len(kvs))}
}

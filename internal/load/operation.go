package load

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// answer is the response to a write.
type answer struct {
	header *pb.ResponseHeader
	// owns is set if the write created the revision in the header. A write that changes nothing creates none: see
	// server/storage/mvcc/kvstore_txn.go (storeTxnWrite.End) and server/etcdserver/txn/txn.go (txn).
	owns bool
	// removed holds the number of deleted keys for every edit.
	removed []int64
	ttl     time.Duration // of a lease that was granted
	// otherwise is set if a transaction took its other branch.
	otherwise bool
	// reads are what the answer shows of shared keys.
	reads []readInside
}

// readInside is an answered read in a transaction, or the previous values that a write returned.
type readInside struct {
	asked  ledger.Read
	answer *pb.RangeResponse
}

// changes returns the changes of a successful operation for the ledger.
func (o operation) changes(digest func([]byte) string) []ledger.Change {
	var changes []ledger.Change
	for _, e := range o.edits {
		change := ledger.Change{Key: ledger.Key(e.key), Delete: e.remove, Lease: e.lease, Kept: e.keep == keepValue}
		if !e.remove {
			change.Digest = digest([]byte(e.value))
		}
		changes = append(changes, change)
	}
	return changes
}

// with fills in what the puts leave as it was. They depend on a guard, so that the key is as a client was last told.
func (o operation) with(told map[string]known) operation {
	o.edits = slices.Clone(o.edits)
	for i := range o.edits {
		e := &o.edits[i]
		switch last := told[e.key]; {
		case last.modified == 0:
			e.keep = keepNothing // it would be refused
		case e.keep == keepValue:
			e.value = string(last.value)
		case e.keep == keepLease:
			e.lease = last.lease
		}
	}
	return o
}

// send makes the write and completes its entry.
func (l *Load) send(ctx context.Context, client *clientv3.Client, o operation, compare []clientv3.Cmp, e *ledger.Entry) (answer, error) {
	e.Seq, e.Op, e.Prefix, e.Lease, e.TTLSeconds = o.seq, o.op, ledger.Key(o.prefix), o.lease, o.ttl
	e.Floor, e.Call = l.told.Newest(), time.Now().UTC()
	a, err := o.send(ctx, client, compare)
	e.Return = time.Now().UTC()
	if err != nil {
		e.Outcome, e.Reason = classify(err), err.Error()
		return a, err
	}
	e.Outcome, e.Revision, e.Owns, e.Else = ledger.Acknowledged, a.header.GetRevision(), a.owns, a.otherwise
	e.Member, e.Cluster = identity.MemberID(a.header.GetMemberId()), identity.ClusterID(a.header.GetClusterId())
	for i := range e.Changes {
		e.Changes[i].Void = e.Changes[i].Delete && a.removed[i] == 0
	}
	l.told.Acknowledged(e.Revision)
	return a, nil
}

// send makes the call, once.
func (o operation) send(ctx context.Context, client *clientv3.Client, compare []clientv3.Cmp) (answer, error) {
	switch o.op {
	case ledger.OpGrant: // the Grant method of the client lets etcd choose the ID
		resp, err := pb.NewLeaseClient(client.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: o.lease, TTL: o.ttl})
		if err != nil {
			return answer{}, clientv3.ContextError(ctx, err)
		}
		return answer{header: resp.Header, ttl: time.Duration(resp.TTL) * time.Second}, nil
	case ledger.OpRevoke:
		resp, err := client.Revoke(ctx, clientv3.LeaseID(o.lease))
		if err != nil {
			return answer{}, err
		}
		return answer{header: resp.Header}, nil
	}
	steps := o.steps()
	var then, otherwise []clientv3.Op
	for _, s := range steps {
		then = append(then, s.op)
	}
	for _, read := range o.otherwise {
		otherwise = append(otherwise, opOf(read))
	}
	request := then[0]
	if o.op == ledger.OpTxn {
		request = clientv3.OpTxn(compare, then, otherwise)
	}
	if o.nested {
		request = clientv3.OpTxn(nil, []clientv3.Op{request}, nil)
	}
	resp, err := client.Do(ctx, request)
	if err != nil {
		return answer{}, err
	}
	return o.understand(steps, resp), nil
}

// step is one request of an operation. It makes the edits from first up to next.
type step struct {
	op          clientv3.Op
	first, next int
	read        ledger.Read // what its answer shows; the Key is empty for nothing
}

// steps returns the requests of an operation in their order.
func (o operation) steps() []step {
	var steps []step
	reads := o.reads
	for i := 0; i <= len(o.edits); {
		for ; len(reads) > 0 && reads[0].before <= i; reads = reads[1:] {
			steps = append(steps, step{op: opOf(reads[0].Read), first: i, next: i, read: reads[0].Read})
		}
		if i == len(o.edits) {
			break
		}
		s := step{op: o.edits[i].request(), first: i, next: i + 1}
		if o.edits[i].previous {
			s.read.Key = ledger.Key(o.edits[i].key)
		}
		if o.prefix != "" && strings.HasPrefix(o.edits[i].key, o.prefix) {
			for s.next < len(o.edits) && strings.HasPrefix(o.edits[s.next].key, o.prefix) {
				s.next++
			}
			s.read.Key, s.read.End = ledger.Key(o.prefix), ledger.Key(clientv3.GetPrefixRangeEnd(o.prefix))
			s.op = clientv3.OpDelete(o.prefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
		}
		steps, i = append(steps, s), s.next
	}
	return steps
}

// request returns the request that makes the edit.
func (e edit) request() clientv3.Op {
	var options []clientv3.OpOption
	if e.previous {
		options = append(options, clientv3.WithPrevKV())
	}
	switch {
	case e.remove:
		return clientv3.OpDelete(e.key, options...)
	case e.keep == keepValue:
		return clientv3.OpPut(e.key, "", append(options, clientv3.WithIgnoreValue(), clientv3.WithLease(clientv3.LeaseID(e.lease)))...)
	case e.keep == keepLease:
		return clientv3.OpPut(e.key, e.value, append(options, clientv3.WithIgnoreLease())...)
	default:
		return clientv3.OpPut(e.key, e.value, append(options, clientv3.WithLease(clientv3.LeaseID(e.lease)))...)
	}
}

// understand returns what the response says of each step.
func (o operation) understand(steps []step, resp clientv3.OpResponse) answer {
	a := answer{removed: make([]int64, len(o.edits))}
	var responses []*pb.ResponseOp
	switch {
	case resp.Put() != nil:
		a.header = resp.Put().Header
		responses = []*pb.ResponseOp{{Response: &pb.ResponseOp_ResponsePut{ResponsePut: (*pb.PutResponse)(resp.Put())}}}
	case resp.Del() != nil:
		a.header = resp.Del().Header
		responses = []*pb.ResponseOp{{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: (*pb.DeleteRangeResponse)(resp.Del())}}}
	default:
		txn := (*pb.TxnResponse)(resp.Txn())
		a.header = txn.Header
		if o.nested {
			txn = txn.Responses[0].GetResponseTxn()
		}
		responses, a.otherwise = txn.Responses, !txn.Succeeded
	}
	if a.otherwise {
		for i, r := range responses {
			a.reads = append(a.reads, readInside{o.otherwise[i], r.GetResponseRange()})
		}
		return a
	}
	for i, r := range responses {
		s := steps[i]
		shown := r.GetResponseRange()
		switch {
		case r.GetResponsePut() != nil:
			a.owns = true
			shown = previous(r.GetResponsePut().PrevKv)
		case r.GetResponseDeleteRange() != nil:
			deleted := r.GetResponseDeleteRange()
			a.owns = a.owns || deleted.Deleted > 0
			o.count(a.removed[s.first:s.next], s, deleted)
			shown = previous(deleted.PrevKvs...)
			shown.Count = deleted.Deleted
		}
		if s.read.Key != "" {
			s.read.Previous = s.next > s.first
			for _, e := range o.edits[s.first:] {
				s.read.Later = append(s.read.Later, ledger.Key(e.key))
			}
			a.reads = append(a.reads, readInside{s.read, shown})
		}
	}
	for i := range a.reads {
		if a.reads[i].asked.Within = a.owns; !a.owns {
			a.reads[i].asked.Later = nil
		}
	}
	return a
}

// count notes which edits of a step have deleted a key.
func (o operation) count(removed []int64, s step, deleted *pb.DeleteRangeResponse) {
	if s.read.End == "" {
		removed[0] = deleted.Deleted
		return
	}
	for i, e := range o.edits[s.first:s.next] {
		if slices.ContainsFunc(deleted.PrevKvs, func(kv *mvccpb.KeyValue) bool { return string(kv.Key) == e.key }) {
			removed[i] = 1
		}
	}
}

// previous returns the previous values that a write has shown as the answer to a read.
func previous(kvs ...*mvccpb.KeyValue) *pb.RangeResponse {
	kvs = slices.DeleteFunc(kvs, func(kv *mvccpb.KeyValue) bool { return kv == nil })
	return &pb.RangeResponse{Kvs: kvs, Count: int64(len(kvs))}
}

package load

import (
	"context"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// operation is one write request: a put, delete, transaction, lease grant or lease revocation.
type operation struct {
	seq    int64
	kind   ledger.Op
	edits  []edit // the keys are distinct, because etcd rejects a transaction with duplicate keys
	prefix string // for a delete by prefix; edits then contains a delete for every key that can exist under the prefix
	lease  int64  // lease ID, for a grant or revocation
	ttl    int64  // lease TTL in seconds, for a grant

	// The remaining fields apply only to transactions.
	guards    []guard
	reads     []txnRead     // reads in the Then branch, sorted by position
	elseReads []ledger.Read // the Else branch, which contains only reads
	nested    bool          // wrap the transaction in an outer transaction
}

// txnRead is a read within a transaction.
type txnRead struct {
	ledger.Read
	beforeEdit int // index of the edit that follows the read, or the number of edits if the read comes last
}

// edit is a put or delete of one key.
type edit struct {
	key    string
	value  string
	remove bool
	lease  int64
	keep   preservedField
	prevKV bool // request the previous key-value pair
}

// preservedField specifies which field of an existing key a put leaves unchanged.
type preservedField int

const (
	keepNothing preservedField = iota
	keepValue                  // clientv3.WithIgnoreValue
	keepLease                  // clientv3.WithIgnoreLease
)

// changes returns the changes that the operation makes if it succeeds, in ledger form.
func (o operation) changes(digest func([]byte) string) []ledger.Change {
	var changes []ledger.Change
	for _, e := range o.edits {
		change := ledger.Change{
			Key:    ledger.Key(e.key),
			Delete: e.remove,
			Lease:  e.lease,
			Kept:   e.keep == keepValue,
		}
		if !e.remove {
			change.Digest = digest([]byte(e.value))
		}
		changes = append(changes, change)
	}
	return changes
}

// withPreservedFields returns a copy of the operation in which each put that keeps a value or lease has that field filled in from states,
// so that the ledger records the resulting key. Such a put is guarded by a comparison of the key's modification revision, so it takes
// effect only if states is up to date.
func (o operation) withPreservedFields(states map[string]keyState) operation {
	o.edits = slices.Clone(o.edits)
	for i := range o.edits {
		e := &o.edits[i]
		state := states[e.key]
		switch {
		case state.modRevision == 0:
			e.keep = keepNothing // etcd rejects these options for a key that does not exist
		case e.keep == keepValue:
			e.value = string(state.value)
		case e.keep == keepLease:
			e.lease = state.lease
		}
	}
	return o
}

// send sends the operation once, without retries.
func (o operation) send(ctx context.Context, client *clientv3.Client, compares []clientv3.Cmp) (writeResult, error) {
	switch o.kind {
	case ledger.OpGrant: // uses the gRPC API, because client.Grant does not accept a lease ID
		resp, err := pb.NewLeaseClient(client.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: o.lease, TTL: o.ttl})
		if err != nil {
			return writeResult{}, clientv3.ContextError(ctx, err)
		}
		return writeResult{header: resp.Header, ttl: time.Duration(resp.TTL) * time.Second}, nil
	case ledger.OpRevoke:
		resp, err := client.Revoke(ctx, clientv3.LeaseID(o.lease))
		if err != nil {
			return writeResult{}, err
		}
		return writeResult{header: resp.Header}, nil
	}
	steps := o.steps()
	resp, err := client.Do(ctx, o.request(steps, compares))
	if err != nil {
		return writeResult{}, err
	}
	return o.parseResponse(steps, resp), nil
}

// request combines the steps of a put, delete or transaction into a single client operation.
func (o operation) request(steps []step, compares []clientv3.Cmp) clientv3.Op {
	var thenOps, elseOps []clientv3.Op
	for _, s := range steps {
		thenOps = append(thenOps, s.op)
	}
	for _, read := range o.elseReads {
		elseOps = append(elseOps, readOp(read))
	}
	request := thenOps[0]
	if o.kind == ledger.OpTxn {
		request = clientv3.OpTxn(compares, thenOps, elseOps)
	}
	if o.nested {
		request = clientv3.OpTxn(nil, []clientv3.Op{request}, nil)
	}
	return request
}

// step is one request within an operation. It performs edits[start:end], which is empty for a read.
type step struct {
	op    clientv3.Op
	start int
	end   int
	read  ledger.Read // the keys that the response returns; Key is empty if it returns none
}

// steps returns the operation's requests in execution order. Consecutive edits under o.prefix become one delete by prefix.
func (o operation) steps() []step {
	var steps []step
	reads := o.reads
	nextEdit := 0
	for {
		for len(reads) > 0 && reads[0].beforeEdit <= nextEdit {
			steps = append(steps, step{op: readOp(reads[0].Read), start: nextEdit, end: nextEdit, read: reads[0].Read})
			reads = reads[1:]
		}
		if nextEdit == len(o.edits) {
			return steps
		}
		write := o.writeStep(nextEdit)
		steps = append(steps, write)
		nextEdit = write.end
	}
}

// writeStep returns the request that performs edits[start]. If that edit is under o.prefix, the request is a delete by prefix, which also
// performs the consecutive edits under that prefix.
func (o operation) writeStep(start int) step {
	first := o.edits[start]
	s := step{op: first.op(), start: start, end: start + 1}
	if first.prevKV {
		s.read.Key = ledger.Key(first.key)
	}
	if o.prefix != "" && strings.HasPrefix(first.key, o.prefix) {
		for s.end < len(o.edits) && strings.HasPrefix(o.edits[s.end].key, o.prefix) {
			s.end++
		}
		s.read.Key = ledger.Key(o.prefix)
		s.read.End = prefixEnd(s.read.Key)
		s.op = clientv3.OpDelete(o.prefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
	}
	return s
}

// op returns the client operation that performs the edit.
func (e edit) op() clientv3.Op {
	var options []clientv3.OpOption
	if e.prevKV {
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

package load

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// sendNoOps checks that a member reports the correct revision for requests that change nothing. It sends several such requests, records the
// revisions in their responses, and then reads the keys that all workers share. If the member reported a revision that does not exist yet,
// the read returns a lower revision, and the verifier reports it as a stale read.
//
// Call sendNoOps while there are no writers. Otherwise, a concurrent write could create the reported revision before the read, and hide the
// error.
func (r *Recorder) sendNoOps(ctx context.Context, client *clientv3.Client, member string) error {
	const missingKey = ledger.SharedPrefix + "nothing"
	del := clientv3.OpDelete(missingKey)
	get := clientv3.OpGet(missingKey)
	exists := clientv3.Compare(clientv3.Version(missingKey), ">", 0)
	ops := []clientv3.Op{
		del,
		clientv3.OpDelete(missingKey, clientv3.WithPrefix()),
		clientv3.OpGet(missingKey, clientv3.WithSerializable()),
		clientv3.OpTxn(nil, []clientv3.Op{del}, nil),
		clientv3.OpTxn(nil, []clientv3.Op{get}, nil),
		clientv3.OpTxn([]clientv3.Cmp{exists}, []clientv3.Op{clientv3.OpPut(missingKey, "")}, []clientv3.Op{del, get}),
	}
	for _, op := range ops {
		resp, err := client.Do(ctx, op)
		if err != nil {
			return err
		}
		switch {
		case op.IsDelete():
			r.RecordRevision(resp.Del().Header.GetRevision())
		case op.IsGet():
			r.RecordRevision(resp.Get().Header.GetRevision())
		default:
			r.RecordRevision(resp.Txn().Header.GetRevision())
		}
	}
	return r.Read(ctx, client, ledger.Read{Member: member, Key: ledger.SharedPrefix, End: prefixEnd(ledger.SharedPrefix)})
}

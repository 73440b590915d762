package load

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// askQuietly makes requests that change nothing, and then reads the shared keys. Call it while nobody writes: then an answer with a
// revision that does not exist is always newer than the read, and no later write hides it.
func (r *Recorder) askQuietly(ctx context.Context, client *clientv3.Client, member string) error {
	const nothing = ledger.SharedPrefix + "nothing"
	remove, get := clientv3.OpDelete(nothing), clientv3.OpGet(nothing)
	exists := clientv3.Compare(clientv3.Version(nothing), ">", 0)
	for _, op := range []clientv3.Op{
		remove, clientv3.OpDelete(nothing, clientv3.WithPrefix()), clientv3.OpGet(nothing, clientv3.WithSerializable()),
		clientv3.OpTxn(nil, []clientv3.Op{remove}, nil), clientv3.OpTxn(nil, []clientv3.Op{get}, nil),
		clientv3.OpTxn([]clientv3.Cmp{exists}, []clientv3.Op{clientv3.OpPut(nothing, "")}, []clientv3.Op{remove, get}),
	} {
		answer, err := client.Do(ctx, op)
		if err != nil {
			return err
		}
		switch {
		case op.IsDelete():
			r.Acknowledged(answer.Del().Header.GetRevision())
		case op.IsGet():
			r.Acknowledged(answer.Get().Header.GetRevision())
		default:
			r.Acknowledged(answer.Txn().Header.GetRevision())
		}
	}
	end := ledger.Key(clientv3.GetPrefixRangeEnd(ledger.SharedPrefix))
	return r.Read(ctx, client, ledger.Read{Member: member, Key: ledger.SharedPrefix, End: end})
}

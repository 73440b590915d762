package load

import (
	"context"
	"math/rand/v2"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// countedKeys bounds the keys that etcd counts for a request without an end.
const countedKeys = 20_000

// request draws a read of shared keys: of one, of a directory, of all from one on or of all, with any options.
func (r *Recorder) request(random *rand.Rand) ledger.Read {
	all := sharedKeys()
	key := all[random.IntN(len(all))]
	read := ledger.Read{Key: ledger.SharedPrefix, KeysOnly: random.IntN(8) == 0}
	switch draw := random.IntN(16); {
	case draw < 4:
		read.Key = ledger.Key(key)
		return read
	case draw < 7:
		directories := directories()
		read.Key = ledger.Key(directories[random.IntN(len(directories))])
	case draw < 8 && r.Newest() < countedKeys:
		read.Key, read.End, read.Limit = ledger.Key(key), ledger.FromKey, 1+random.Int64N(4)
		return read
	}
	read.End = ledger.Key(clientv3.GetPrefixRangeEnd(string(read.Key)))
	read.CountOnly = random.IntN(8) == 0
	if random.IntN(3) == 0 {
		read.Limit = 1 + random.Int64N(4)
	}
	if random.IntN(3) == 0 {
		fields := []string{"", ledger.FieldVersion, ledger.FieldCreated, ledger.FieldModified, ledger.FieldValue}
		read.SortBy = fields[random.IntN(len(fields))]
		read.Descending = read.SortBy == "" || random.IntN(2) == 0
	}
	if random.IntN(6) == 0 { // a bound is right at a revision that a key was last known to have
		last := r.notes.last(key)
		bounds := []*int64{&read.Modified.Min, &read.Modified.Max, &read.Created.Min, &read.Created.Max}
		for i, revision := range []int64{last.modified, last.modified, last.created, last.created} {
			if random.IntN(3) == 0 {
				*bounds[i] = revision
			}
		}
	}
	return read
}

// ask makes reads, several in one transaction.
func ask(ctx context.Context, client *clientv3.Client, reads []ledger.Read) (*pb.ResponseHeader, []*pb.RangeResponse, error) {
	if len(reads) == 1 {
		get := client.Get
		if reads[0].Streamed {
			get = getStream(client)
		}
		resp, err := get(ctx, string(reads[0].Key), optionsOf(reads[0])...)
		if err != nil {
			return nil, nil, err
		}
		return resp.Header, []*pb.RangeResponse{(*pb.RangeResponse)(resp)}, nil
	}
	var all []clientv3.Op
	for _, read := range reads {
		all = append(all, opOf(read))
	}
	resp, err := client.Txn(ctx).Then(all...).Commit()
	if err != nil {
		return nil, nil, err
	}
	answers := make([]*pb.RangeResponse, len(reads))
	for i, r := range resp.Responses {
		answers[i] = r.GetResponseRange()
	}
	return resp.Header, answers, nil
}

// getStream is like Get of the client. Before 3.7, etcd has no answers in parts.
func getStream(client *clientv3.Client) func(context.Context, string, ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return func(ctx context.Context, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
		parts, err := client.GetStream(ctx, key, options...)
		var resp *clientv3.GetResponse
		if err == nil {
			resp, err = clientv3.GetStreamToGetResponse(parts)
		}
		if status.Code(err) == codes.Unimplemented {
			return client.Get(ctx, key, options...)
		}
		return resp, err
	}
}

// opOf returns a read as a part of a transaction.
func opOf(read ledger.Read) clientv3.Op { return clientv3.OpGet(string(read.Key), optionsOf(read)...) }

// optionsOf returns the options of a read for the client.
func optionsOf(read ledger.Read) []clientv3.OpOption {
	options := []clientv3.OpOption{
		clientv3.WithRange(string(read.End)), clientv3.WithLimit(read.Limit), clientv3.WithRev(read.At),
		clientv3.WithMinModRev(read.Modified.Min), clientv3.WithMaxModRev(read.Modified.Max),
		clientv3.WithMinCreateRev(read.Created.Min), clientv3.WithMaxCreateRev(read.Created.Max),
	}
	if read.CountOnly {
		options = append(options, clientv3.WithCountOnly())
	}
	if read.KeysOnly {
		options = append(options, clientv3.WithKeysOnly())
	}
	if read.Serializable {
		options = append(options, clientv3.WithSerializable())
	}
	order := clientv3.SortAscend
	if read.Descending {
		order = clientv3.SortDescend
	}
	target := map[string]clientv3.SortTarget{
		"": clientv3.SortByKey, ledger.FieldVersion: clientv3.SortByVersion, ledger.FieldCreated: clientv3.SortByCreateRevision,
		ledger.FieldModified: clientv3.SortByModRevision, ledger.FieldValue: clientv3.SortByValue,
	}
	return append(options, clientv3.WithSort(target[read.SortBy], order))
}

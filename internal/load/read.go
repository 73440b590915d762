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

// maxOpenRangeRevision is the revision after which no more open-ended range reads are generated. Such a read becomes expensive as the
// keyspace grows, because etcd counts all keys in the range even if the read has a limit. The revision serves as an estimate of the number
// of keys.
const maxOpenRangeRevision = 20_000

// randomRead returns a read of the shared keys, which all workers write, with random options. It covers one shared key, one directory (key
// prefix) of shared keys, all shared keys, or all keys from a shared key onward.
func (r *Recorder) randomRead(random *rand.Rand) ledger.Read {
	key := pick(random, sharedKeys()...)
	read := ledger.Read{Key: ledger.SharedPrefix, KeysOnly: oneIn(random, 8)}
	switch n := random.IntN(16); {
	case n < 4: // one key
		read.Key = ledger.Key(key)
		return read
	case n < 7: // one directory
		read.Key = ledger.Key(pick(random, sharedDirectories()...))
	case n < 8 && r.LatestRevision() < maxOpenRangeRevision: // all keys from one key onward
		read.Key = ledger.Key(key)
		read.End = ledger.FromKey
		read.Limit = 1 + random.Int64N(4)
		return read
	}
	read.End = prefixEnd(read.Key)
	read.CountOnly = oneIn(random, 8)
	if oneIn(random, 3) {
		read.Limit = 1 + random.Int64N(4)
	}
	if oneIn(random, 3) {
		read.SortBy = pick(random, "", ledger.FieldVersion, ledger.FieldCreated, ledger.FieldModified, ledger.FieldValue)
		read.Descending = read.SortBy == "" || oneIn(random, 2)
	}
	if oneIn(random, 6) {
		state := r.sharedStates.get(key)
		read.Modified = randomBounds(random, state.modRevision)
		read.Created = randomBounds(random, state.createRevision)
	}
	return read
}

// randomBounds returns a revision filter in which each bound is either unset or equal to revision. Passing an actual key's revision tests
// the filter's boundary.
func randomBounds(random *rand.Rand, revision int64) ledger.Bounds {
	var bounds ledger.Bounds
	if oneIn(random, 3) {
		bounds.Min = revision
	}
	if oneIn(random, 3) {
		bounds.Max = revision
	}
	return bounds
}

// prefixEnd returns the end of the range that covers all keys with the given prefix.
func prefixEnd(prefix ledger.Key) ledger.Key {
	return ledger.Key(clientv3.GetPrefixRangeEnd(string(prefix)))
}

// sendReads sends a single read as a range request, or several reads as one transaction. It returns one response per read.
func sendReads(ctx context.Context, client *clientv3.Client, reads []ledger.Read) (*pb.ResponseHeader, []*pb.RangeResponse, error) {
	if len(reads) == 1 {
		resp, err := sendRead(ctx, client, reads[0])
		if err != nil {
			return nil, nil, err
		}
		return resp.Header, []*pb.RangeResponse{(*pb.RangeResponse)(resp)}, nil
	}
	var ops []clientv3.Op
	for _, read := range reads {
		ops = append(ops, readOp(read))
	}
	resp, err := client.Txn(ctx).Then(ops...).Commit()
	if err != nil {
		return nil, nil, err
	}
	responses := make([]*pb.RangeResponse, len(reads))
	for i, part := range resp.Responses {
		responses[i] = part.GetResponseRange()
	}
	return resp.Header, responses, nil
}

// sendRead sends one range request. A streamed read falls back to a regular one on etcd before 3.7, which cannot stream ranges.
func sendRead(ctx context.Context, client *clientv3.Client, read ledger.Read) (*clientv3.GetResponse, error) {
	key := string(read.Key)
	options := readOptions(read)
	if !read.Streamed {
		return client.Get(ctx, key, options...)
	}
	var resp *clientv3.GetResponse
	stream, err := client.GetStream(ctx, key, options...)
	if err == nil {
		resp, err = clientv3.GetStreamToGetResponse(stream)
	}
	if status.Code(err) == codes.Unimplemented {
		return client.Get(ctx, key, options...)
	}
	return resp, err
}

// readOp converts a read to a transaction operation.
func readOp(read ledger.Read) clientv3.Op {
	return clientv3.OpGet(string(read.Key), readOptions(read)...)
}

// readOptions converts a read to client options.
func readOptions(read ledger.Read) []clientv3.OpOption {
	options := []clientv3.OpOption{
		clientv3.WithRange(string(read.End)),
		clientv3.WithLimit(read.Limit),
		clientv3.WithRev(read.At),
		clientv3.WithMinModRev(read.Modified.Min),
		clientv3.WithMaxModRev(read.Modified.Max),
		clientv3.WithMinCreateRev(read.Created.Min),
		clientv3.WithMaxCreateRev(read.Created.Max),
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
	sortTargets := map[string]clientv3.SortTarget{
		"":                   clientv3.SortByKey,
		ledger.FieldVersion:  clientv3.SortByVersion,
		ledger.FieldCreated:  clientv3.SortByCreateRevision,
		ledger.FieldModified: clientv3.SortByModRevision,
		ledger.FieldValue:    clientv3.SortByValue,
	}
	return append(options, clientv3.WithSort(sortTargets[read.SortBy], order))
}

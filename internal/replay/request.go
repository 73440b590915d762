package replay

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
	"github.com/etcd-drill/etcd-drill/internal/wal"
)

// requestKind says what a Raft entry does.
type requestKind int

const (
	// noRequest is the empty entry of a new leader.
	noRequest requestKind = iota
	// keyRequest may create a revision, but never more than one.
	keyRequest
	// otherRequest changes the database without creating a revision: a lease grant, a compaction, an alarm or a change of users.
	otherRequest
	// clusterRequest changes the members or the cluster's version. It must not reach the temporary member.
	clusterRequest
	// v2Request was written by etcd 3.5 or earlier, either for the cluster's own use or for a client of the v2 API.
	v2Request
)

// kindOf classifies an entry by the fields of its InternalRaftRequest (raft_internal.proto), without decoding the request.
func kindOf(e wal.Entry) requestKind {
	switch {
	case e.Type != wal.EntryNormal:
		return clusterRequest
	case len(e.Data) == 0:
		return noRequest
	}
	for field, err := range protofield.All(e.Data) {
		if err != nil {
			break // etcd reports it
		}
		switch field.Number {
		case 2: // a nested v2 request, or the method of a bare one
			return v2Request
		case 4, 5, 6, 9: // put, delete_range, txn and lease_revoke
			return keyRequest
		case 1300, 1301, 1302, 9900: // cluster_version_set, cluster_member_attr_set, downgrade_info_set and downgrade_version_test
			return clusterRequest
		}
	}
	return otherRequest
}

// decode returns an entry's request. It is empty if the entry has none.
func decode(e wal.Entry) *pb.InternalRaftRequest {
	var request pb.InternalRaftRequest
	if e.Type != wal.EntryNormal || proto.Unmarshal(e.Data, &request) != nil {
		return &pb.InternalRaftRequest{}
	}
	return &request
}

// decodeV2 returns the method, path and value of a v2 request (etcdserverpb.Request in etcd 3.5).
func decodeV2(e wal.Entry) (method, path, value string) {
	request := e.Data
	text := func(number protowire.Number) string { return string(protofield.First(request, number).Bytes) }
	if !slices.Contains([]string{"PUT", "POST", "DELETE", "GET", "QGET", "HEAD", "SYNC"}, text(2)) {
		request = protofield.First(request, 2).Bytes
	}
	return text(2), text(3), text(4)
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

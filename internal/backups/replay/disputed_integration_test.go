//go:build integration

package replay

import (
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func TestTransactionThatOnlyOneMemberRejects(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		version    string
		read       int64
		hasWitness bool
		complete   bool
	}{
		"a compacted revision":    {version: "3.6.0", read: 2},
		"a future revision":       {version: "3.5.0", read: 5},
		"a revision that exists":  {version: "3.6.0", read: 4, complete: true},
		"a release that agrees":   {version: "3.7.0", read: 2, complete: true},
		"a database that follows": {version: "3.6.0", read: 2, hasWitness: true, complete: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			early := soleVoter().version(c.version).put("a")
			l := early.put("b", "c").request(compaction(3), &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{
				{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("disputed")}}},
				{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("a"), Revision: c.read}}},
			}}}).put("d")
			dir := stopped(t, 1, l, l.last())
			if c.hasWitness {
				dir = withDatabase(t, dir, backupOf(t, l))
			}
			result, err := replayed(t, Options{}, backupOf(t, early), dir)
			if err != nil || result.Complete != c.complete || strings.Contains(result.Doubt, "1 transaction") == c.complete {
				t.Errorf("got %+v and %v, want complete = %t", result, err, c.complete)
			}
		})
	}
}

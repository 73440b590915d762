//go:build integration

package replay

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	"go.etcd.io/raft/v3/raftpb"
)

// edited returns a copy of a snapshot in which some keys of one bucket have different values.
func edited(t *testing.T, snapshot, bucket string, values map[string][]byte) string {
	t.Helper()
	content, err := os.ReadFile(snapshot)
	check(t, err)
	path := filepath.Join(t.TempDir(), "edited.db")
	check(t, os.WriteFile(path+".raw", content[:len(content)-sha256.Size], 0o600))
	check(t, useDatabase(path+".raw", true, func(tx *bolt.Tx) (err error) {
		for key, value := range values {
			err = errors.Join(err, tx.Bucket([]byte(bucket)).Put([]byte(key), value))
		}
		return err
	}))
	check(t, useDatabase(path+".raw", false, func(tx *bolt.Tx) error { return writeSnapshot(tx, path) }))
	return path
}

func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// etcd 3.4 never updates the term that a newer etcdutl has stored.
func TestOutdatedTermOfEtcd34(t *testing.T) {
	t.Parallel()
	early := soleVoter().version("3.4.0").put("a")
	l := early.put("b")
	backup := edited(t, backupOf(t, early), "meta", map[string][]byte{"term": number(1)})
	if result, err := replayed(t, Options{}, backup, stopped(t, 1, l, l.last())); err != nil || !result.Complete {
		t.Errorf("got %+v and %v, want a complete result", result, err)
	}
}

// etcd 3.5.0 to 3.5.2 can store the index of a write without the write.
func TestInexactIndexOfAWitness(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]error{"3.5.0": nil, "3.6.0": ErrDiffers} {
		early := soleVoter().version(version).put("a")
		put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("b")}}}
		l := early.request(&pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{put}}}).put("c") // only a replay predicts it
		database := edited(t, backupOf(t, early), "meta", map[string][]byte{"consistent_index": number(early.last() + 1)})
		if _, err := replayed(t, Options{}, withDatabase(t, stopped(t, 1, l, l.last()), database)); !errors.Is(err, want) {
			t.Errorf("etcd %s: got %v, want %v", version, err, want)
		}
	}
}

// etcd 3.5.1 to 3.5.19 leave a promoted member stored as a learner.
func TestPromotedLearnersCountAsVoters(t *testing.T) {
	t.Parallel()
	early := soleVoter().version("3.5.0")
	learners := map[string][]byte{}
	for _, id := range []uint64{2, 3} {
		learner := member{ID: id, PeerURLs: []string{fmt.Sprint("http://127.0.0.1:", id)}, IsLearner: true}
		learners[fmt.Sprint(id)], _ = json.Marshal(learner)
		promotion, _ := json.Marshal(changeDetails{ID: id, IsPromote: true})
		early = early.with(raftpb.EntryConfChange,
			marshal(&raftpb.ConfChange{Type: new(raftpb.ConfChangeAddLearnerNode), NodeId: &id, Context: learners[fmt.Sprint(id)]}))
		early = early.with(raftpb.EntryConfChange,
			marshal(&raftpb.ConfChange{Type: new(raftpb.ConfChangeAddNode), NodeId: &id, Context: promotion}))
	}
	early = early.put("a")
	l := early.put("b")
	backup := edited(t, backupOf(t, early), "members", learners)
	wrongState := edited(t, backup, "meta", map[string][]byte{"confState": []byte(`{"voters":[1],"learners":[2,3]}`)})
	for name, c := range map[string]struct {
		backup string
		first  uint64
	}{
		"the database shows the promotions": {backup, early.last()},
		"the WAL shows the promotions":      {wrongState, 1},
	} {
		walOf := func(member uint64) string { return stopped(t, member, l[c.first-1:], l.last()) }
		if result, err := replayed(t, Options{}, c.backup, walOf(1)); err != nil || result.Complete {
			t.Errorf("%s: got %+v and %v for one WAL of three", name, result, err)
		}
		if result, err := replayed(t, Options{}, c.backup, walOf(2), walOf(3)); err != nil || !result.Complete {
			t.Errorf("%s: got %+v and %v for two WALs of three", name, result, err)
		}
	}
}

// Older releases let a transaction attach a key to a lease whose other keys the user may not write.
func TestRejectionThatDependsOnTheVersion(t *testing.T) {
	t.Parallel()
	for version, wantComplete := range map[string]bool{"3.5.0": false, "3.7.0": true} {
		permission := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte("app")}
		l := soleVoter().version(version).request(
			&pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 5, TTL: 60}},
			&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("admin"), Lease: 5}},
			&pb.InternalRaftRequest{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: "app"}},
			&pb.InternalRaftRequest{AuthRoleGrantPermission: &pb.AuthRoleGrantPermissionRequest{Name: "app", Perm: permission}},
		)
		for _, name := range []string{"root", "app"} {
			l = l.request(
				&pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: name, Options: &authpb.UserAddOptions{NoPassword: true}}},
				&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: name, Role: name}},
			)
		}
		l = l.request(&pb.InternalRaftRequest{AuthEnable: &pb.AuthEnableRequest{}})
		for _, lease := range []int64{0, 5} {
			put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("app"), Lease: lease}}}
			l = l.with(raftpb.EntryNormal, marshal(&pb.InternalRaftRequest{
				Header: &pb.RequestHeader{ID: l.last(), Username: "app", AuthRevision: 100},
				Txn:    &pb.TxnRequest{Success: []*pb.RequestOp{put}},
			}))
		}
		result, err := replayed(t, Options{}, stopped(t, 1, l, l.last()))
		if err != nil || result.Revision != 3 || result.Complete != wantComplete {
			t.Errorf("etcd %s: got %+v and %v, want revision 3 and complete = %t", version, result, err, wantComplete)
		}
	}
}

func (l raftLog) version(version string) raftLog {
	return l.request(&pb.InternalRaftRequest{ClusterVersionSet: &membershippb.ClusterVersionSetRequest{Ver: version}})
}

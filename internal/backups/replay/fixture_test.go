package replay

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcdwal "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func marshal(message proto.Message) []byte {
	data, err := proto.Marshal(message)
	if err != nil {
		panic(err)
	}
	return data
}

// raftLog is a Raft log that starts at index 1. Its methods return extended copies.
type raftLog []*raftpb.Entry

// newLog returns the log with which the members 1, 2 and 3 start, followed by the first leader's entry.
func newLog() (l raftLog) {
	for id := range uint64(3) {
		l = l.change(raftpb.ConfChangeAddNode, id+1)
	}
	return l.elect(2)
}

func (l raftLog) last() uint64 { return uint64(len(l)) }

func (l raftLog) with(kind raftpb.EntryType, data []byte) raftLog {
	term := uint64(1)
	if len(l) > 0 {
		term = l[len(l)-1].GetTerm()
	}
	return append(slices.Clip(l), &raftpb.Entry{Index: new(l.last() + 1), Term: &term, Type: &kind, Data: data})
}

func (l raftLog) elect(term uint64) raftLog {
	l = l.with(raftpb.EntryNormal, nil)
	l[len(l)-1].Term = &term
	return l
}

func (l raftLog) change(kind raftpb.ConfChangeType, id uint64) raftLog {
	details, _ := json.Marshal(member{ID: id, Name: fmt.Sprint("m", id), PeerURLs: []string{fmt.Sprint("http://127.0.0.1:", id)}})
	return l.with(raftpb.EntryConfChange, marshal(&raftpb.ConfChange{Type: &kind, NodeId: &id, Context: details}))
}

func (l raftLog) request(requests ...*pb.InternalRaftRequest) raftLog {
	for _, r := range requests {
		r.Header = &pb.RequestHeader{ID: l.last()}
		l = l.with(raftpb.EntryNormal, marshal(r))
	}
	return l
}

func (l raftLog) put(keys ...string) raftLog {
	for _, key := range keys {
		l = l.request(putRequest(key, "value of "+key))
	}
	return l
}

func putRequest(key, value string) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte(key), Value: []byte(value)}}
}

// testWAL is written by etcd's own code.
type testWAL struct {
	t   testing.TB
	dir string
	log *etcdwal.WAL
}

func newWAL(t testing.TB, member, cluster uint64) *testWAL {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "wal")
	log, err := etcdwal.Create(zap.NewNop(), dir, marshal(&pb.Metadata{NodeID: &member, ClusterID: &cluster}))
	check(t, err)
	log.SetUnsafeNoFsync()
	return &testWAL{t: t, dir: dir, log: log}
}

// save appends entries, each followed by a commit index of at most commit.
func (w *testWAL) save(entries raftLog, commit uint64) *testWAL {
	w.t.Helper()
	for _, e := range entries {
		check(w.t, w.log.Save(&raftpb.HardState{Term: e.Term, Commit: new(min(commit, e.GetIndex()))}, []*raftpb.Entry{e}))
	}
	return w
}

func (w *testWAL) snapshot(index, term uint64) *testWAL {
	w.t.Helper()
	check(w.t, w.log.SaveSnapshot(&walpb.Snapshot{Index: &index, Term: &term, ConfState: &raftpb.ConfState{Voters: []uint64{1, 2, 3}}}))
	return w
}

// stop closes the WAL and returns its directory.
func (w *testWAL) stop() string {
	w.t.Helper()
	check(w.t, w.log.Close())
	// A process that another test is starting shares the locks until it has called exec.
	for running := true; running; {
		log, err := wal.Open(w.dir)
		check(w.t, err)
		running = log.Running
		log.Close()
	}
	return w.dir
}

// stopped returns the WAL of a stopped member of cluster 7.
func stopped(t testing.TB, member uint64, entries raftLog, commit uint64) string {
	t.Helper()
	return newWAL(t, member, 7).save(entries, commit).stop()
}

func filesIn(t *testing.T, dir, pattern string) []string {
	t.Helper()
	names, err := fs.Glob(os.DirFS(dir), pattern)
	check(t, err)
	for i, name := range names {
		names[i] = filepath.Join(dir, name)
	}
	return names
}

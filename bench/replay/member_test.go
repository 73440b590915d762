package replay_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/dustin/go-humanize"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// The generated log overwrites a fixed set of keys, and compacts the history regularly, as Kubernetes does.
const (
	keys            = 20_000
	compactInterval = 100_000
)

// member is a stopped single-member cluster whose WAL is far ahead of its database and its backup.
type member struct {
	program   string
	dir       string
	clientURL string
	peerURL   string
	keys      uint64
	revision  int64 // after the last entry
}

func newMember(b *testing.B, size string) *member {
	bytes, err := humanize.ParseBytes(size)
	check(b, err)
	m := newEmptyMember(b)
	m.appendPuts(b, int(bytes) / *valueSize)
	return m
}

func newEmptyMember(b *testing.B) *member {
	program, err := filepath.Abs(*binary)
	check(b, err)
	m := &member{program: program, dir: b.TempDir(), keys: keys, revision: 1}
	check(b, release.Linked{Program: m.program}.Install(m.dir))
	for _, url := range []*string{&m.clientURL, &m.peerURL} {
		address, err := loopback.FreeAddress(b.Context())
		check(b, err)
		*url = "http://" + address
	}
	m.saveSnapshot(b, "data", "backup.db")
	return m
}

func (m *member) output() string { return filepath.Join(m.dir, "recovered.db") }

func (m *member) command(b *testing.B, name string, args ...string) *exec.Cmd {
	command := exec.CommandContext(b.Context(), name, args...)
	command.Dir = m.dir
	command.Env = []string{"TMPDIR=" + m.dir} // ETCD_* variables would change the settings
	return command
}

func (m *member) replay(b *testing.B, args ...string) *exec.Cmd {
	return m.command(b, m.program, append([]string{"replay", "backup.db", "data/member/wal"}, args...)...)
}

// reset removes all results, and copies the data directory for applyByHand.
func (m *member) reset(b *testing.B) {
	for _, name := range []string{"recovered.db", "restored", "copy"} {
		check(b, os.RemoveAll(filepath.Join(m.dir, name)))
	}
	run(b, m.command(b, "cp", "-Rp", "data", "copy"))
}

// applyByHand performs the steps that any replay needs.
func (m *member) applyByHand(b *testing.B) {
	run(b, m.command(b, "./etcdutl", "snapshot", "restore", "backup.db", "--data-dir=restored"))
	m.saveSnapshot(b, "copy", m.output())
}

// saveSnapshot runs etcd on a data directory until it has applied its WAL and has saved a snapshot.
func (m *member) saveSnapshot(b *testing.B, dataDir, file string) {
	etcd := m.command(b, "./etcd", "--data-dir="+dataDir, "--unsafe-no-fsync", "--quota-backend-bytes=-1", "--log-level=error",
		"--listen-client-urls="+m.clientURL, "--advertise-client-urls="+m.clientURL, "--listen-peer-urls="+m.peerURL,
		"--initial-advertise-peer-urls="+m.peerURL, "--initial-cluster=default="+m.peerURL)
	check(b, etcd.Start())
	condition := await.Condition{Name: "etcd", Interval: 20 * time.Millisecond, Timeout: time.Hour}
	check(b, await.Until(b.Context(), condition, m.checkRevision))
	run(b, m.command(b, "./etcdctl", "--endpoints="+m.clientURL, "snapshot", "save", file))
	check(b, etcd.Process.Signal(syscall.SIGTERM))
	_ = etcd.Wait() // it reports the signal
}

func (m *member) checkRevision(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond) // a new connection avoids the client's back-off
	defer cancel()
	client, err := harness.DialContext(ctx, m.clientURL, harness.Access{Direct: true})
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the client only reads
	response, err := client.Get(ctx, "key")
	if err == nil && response.Header.Revision != m.revision {
		return await.Permanent(fmt.Errorf("got revision %d, want %d", response.Header.Revision, m.revision))
	}
	return err
}

// appendPuts appends committed entries to the WAL with etcd's own code, which is much faster than sending them to a member.
func (m *member) appendPuts(b *testing.B, puts int) {
	log, err := wal.Open(zap.NewNop(), filepath.Join(m.dir, "data/member/wal"), &walpb.Snapshot{})
	check(b, err)
	log.SetUnsafeNoFsync()
	_, state, entries, err := log.ReadAll()
	check(b, err)
	index := entries[len(entries)-1].GetIndex()
	add := func(request *pb.InternalRaftRequest) {
		index++
		request.Header = &pb.RequestHeader{ID: index}
		data, err := proto.Marshal(request)
		check(b, err)
		state.Commit = new(index)
		check(b, log.Save(state, []*raftpb.Entry{{Term: state.Term, Index: new(index), Data: data}}))
	}
	random := rand.NewChaCha8([32]byte{})
	value := make([]byte, *valueSize)
	for range puts {
		_, _ = random.Read(value) // it cannot fail
		add(&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: fmt.Appendf(nil, "/key/%d", random.Uint64()%m.keys), Value: value}})
		if m.revision++; m.revision%compactInterval == 0 {
			add(&pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: m.revision - compactInterval/2}})
		}
	}
	check(b, log.Close())
}

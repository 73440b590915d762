//go:build integration

package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

const (
	// etcdEnv is the path of the etcd binary that writes the files for TestRandomDamage. The default is the embedded etcd.
	etcdEnv = "E2E_DAMAGE_ETCD"
	// smallFilesEnv makes the embedded etcd write WAL files of smallFileBytes, so that it soon purges some.
	smallFilesEnv  = "ETCD_DRILL_TEST_SMALL_FILES"
	smallFileBytes = 128 << 10
)

// server is an etcd process.
type server struct {
	name, dir          string
	peerURL, clientURL string
	process            *exec.Cmd
	exited             chan struct{}
}

func newServer(t *testing.T, name, dir string) *server {
	t.Helper()
	s := &server{name: name, dir: dir}
	for _, url := range []*string{&s.peerURL, &s.clientURL} {
		address, err := loopback.FreeAddress(t.Context())
		check(t, err)
		*url = "http://" + address
	}
	return s
}

func (s *server) start(t *testing.T, flags ...string) {
	t.Helper()
	process := exec.Command(cmp.Or(os.Getenv(etcdEnv), linked.Etcd().Program), append([]string{"--name=" + s.name, "--data-dir=" + s.dir,
		"--listen-peer-urls=" + s.peerURL, "--initial-advertise-peer-urls=" + s.peerURL, "--listen-client-urls=" + s.clientURL,
		"--advertise-client-urls=" + s.clientURL, "--pre-vote=true"}, flags...)...)
	process.Args[0] = "etcd"
	process.Env = []string{smallFilesEnv + "=1"}
	subprocess.SetProcessGroup(process)
	starter := subprocess.NewStarter()
	check(t, starter.Start(process))
	exited := make(chan struct{})
	s.process = process
	s.exited = exited
	go func() {
		defer close(exited)
		defer starter.Close()
		_ = process.Wait() // the tests stop it with a signal
	}()
	t.Cleanup(func() {
		_ = process.Process.Kill() // it has usually exited
		<-exited
	})
}

func (s *server) stop(signal syscall.Signal) {
	_ = s.process.Process.Signal(signal) // it may have exited
	<-s.exited
}

func until(t *testing.T, name string, condition func(context.Context) error) {
	t.Helper()
	check(t, await.Until(t.Context(), await.Condition{Name: name, Interval: 20 * time.Millisecond, Timeout: 2 * time.Minute}, condition))
}

// keyState is a key's state.
type keyState struct {
	Value                           string
	Created, Modified, Version, TTL int64
}

// keyspace is the keys at one revision.
type keyspace map[string]keyState

// recording is the data that a cluster has left, and the ledger of what it has acknowledged. A fixture stores the exported fields.
type recording struct {
	// dir has the members' data directories under "final", copies from an earlier stop under "earlier", and backup.db.
	dir     string
	Members []string
	// States holds the keys after each revision, according to the requests and responses.
	States   map[int64]keyspace
	Revision int64
	// BackupRevision is the cluster's when backup.db was saved.
	BackupRevision int64
	IsPurged       bool
}

// recorder runs a workload. A request that fails may have been applied, so it ends the test instead of making the ledger uncertain.
type recorder struct {
	recording
	t       *testing.T
	random  *rand.Rand
	servers []*server
	client  *clientv3.Client
}

// recordCluster runs a cluster in dir through one restart, and kills it at the end.
func recordCluster(t *testing.T, dir string, size int, isPurged bool) recording {
	t.Helper()
	r := &recorder{t: t, random: rand.New(rand.NewPCG(uint64(size), 0))}
	r.recording = recording{dir: dir, States: map[int64]keyspace{1: {}}, Revision: 1, IsPurged: isPurged}
	for i := range size {
		name := fmt.Sprint("m", i+1)
		r.Members = append(r.Members, name)
		r.servers = append(r.servers, newServer(t, name, filepath.Join(r.dir, "final", name)))
	}
	r.start()
	r.write(20)
	if isPurged {
		r.fillFile()
		r.write(30)
	}
	check(t, fetch.Save(t.Context(), r.client, filepath.Join(r.dir, "backup.db")))
	r.BackupRevision = r.Revision
	r.write(15)
	r.stop(syscall.SIGTERM)
	copyTree(t, filepath.Join(r.dir, "final"), filepath.Join(r.dir, "earlier"))
	r.start() // etcd purges when it starts
	r.write(15)
	if isPurged && os.Getenv(etcdEnv) == "" {
		r.fillFile()
	}
	r.write(20)
	for _, s := range r.servers {
		until(t, "the purge", func(context.Context) error {
			if _, err := os.Stat(filepath.Join(s.dir, "member/wal", firstFile)); isPurged && err == nil {
				return errors.New("the first file exists")
			}
			return nil
		})
	}
	r.stop(syscall.SIGKILL)
	return r.recording
}

func (r *recorder) start() {
	var peers []string
	for _, s := range r.servers {
		peers = append(peers, s.name+"="+s.peerURL)
	}
	for i, s := range r.servers {
		// An election can fail a request, so only the first member starts one, and it tolerates slow followers. A database is flushed only
		// with a Raft snapshot, so that it lags behind the WAL.
		electionTimeout := "50000"
		if i == 0 {
			electionTimeout = "5000"
		}
		s.start(r.t, "--initial-cluster="+strings.Join(peers, ","), "--election-timeout="+electionTimeout, "--snapshot-count=25",
			"--max-wals=1", "--max-request-bytes=9000000", "--backend-batch-interval=1h", "--unsafe-no-fsync")
	}
	r.client = r.awaitRevision(r.servers[0])
}

// awaitRevision returns a client once the server has applied every acknowledged write.
func (r *recorder) awaitRevision(s *server) (client *clientv3.Client) {
	until(r.t, s.name, func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond) // a new connection avoids the client's back-off
		defer cancel()
		config := clientv3.Config{Endpoints: []string{s.clientURL}, Logger: zap.NewNop(), MaxCallSendMsgSize: 1 << 24}
		if client, err = clientv3.New(config); err != nil {
			return err
		}
		if _, err = client.Get(ctx, "any"); err != nil { // a linearizable read
			return errors.Join(err, client.Close())
		}
		return nil
	})
	return client
}

func (r *recorder) stop(signal syscall.Signal) {
	check(r.t, r.client.Close())
	for _, s := range r.servers {
		check(r.t, r.awaitRevision(s).Close())
	}
	for _, s := range slices.Backward(r.servers) { // the leader last, so that there is no election
		s.stop(signal)
	}
}

// fillFile makes etcd start a new WAL file, with requests that it logs but rejects.
func (r *recorder) fillFile() {
	size, count := smallFileBytes, 1
	if os.Getenv(etcdEnv) != "" {
		size, count = 8_100_000, 8
	}
	for range count {
		_, err := r.client.Put(r.t.Context(), "filler", strings.Repeat("x", size), clientv3.WithLease(1))
		if !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			r.t.Fatalf("got %v for a missing lease", err)
		}
	}
}

// marker is part of the request that creates a revision, so that the oracle can find it in a WAL.
func marker(revision int64) string { return fmt.Sprintf("<revision %d>", revision) }

// write creates revisions, and derives the state after each from its request.
func (r *recorder) write(count int) {
	ctx := r.t.Context()
	for range count {
		r.Revision++
		state := maps.Clone(r.States[r.Revision-1])
		key := fmt.Sprint("/k/", r.random.IntN(12))
		old := state[key]
		next := keyState{Value: marker(r.Revision), Created: cmp.Or(old.Created, r.Revision), Modified: r.Revision, Version: old.Version + 1}
		ops := []clientv3.Op{clientv3.OpPut(key, next.Value)}
		switch other := fmt.Sprint("/k/", r.random.IntN(12)); r.random.IntN(8) {
		case 0:
			next.TTL = 3000 + r.Revision // the TTL identifies the lease
			lease, err := r.client.Grant(ctx, next.TTL)
			check(r.t, err)
			ops[0] = clientv3.OpPut(key, next.Value, clientv3.WithLease(lease.ID))
		case 1, 2:
			if other != key {
				ops = append(ops, clientv3.OpDelete(other))
				delete(state, other)
			}
		case 3:
			if r.Revision%3 == 0 {
				_, err := r.client.Compact(ctx, r.Revision-1)
				check(r.t, err)
			}
		}
		var revision int64
		if len(ops) > 1 {
			response, err := r.client.Txn(ctx).Then(ops...).Commit()
			check(r.t, err)
			revision = response.Header.Revision
		} else {
			response, err := r.client.Do(ctx, ops[0])
			check(r.t, err)
			revision = response.Put().Header.Revision
		}
		if revision != r.Revision {
			r.t.Fatalf("got revision %d, want %d", revision, r.Revision)
		}
		state[key] = next
		r.States[revision] = state
	}
}

// copyTree copies a directory without its temporary files. Zeros at the end of a file take no space.
func copyTree(t *testing.T, from, to string) {
	t.Helper()
	check(t, filepath.WalkDir(from, func(path string, entry os.DirEntry, err error) error {
		target := filepath.Join(to, strings.TrimPrefix(path, from))
		switch {
		case err != nil, strings.HasSuffix(path, ".tmp"):
			return err
		case entry.IsDir():
			return os.MkdirAll(target, 0o700)
		}
		content, err := os.ReadFile(path)
		return errors.Join(err, writeSparse(target, content))
	}))
}

func writeSparse(path string, content []byte) error {
	return errors.Join(os.WriteFile(path, content[:usedBytes(content)], 0o600), os.Truncate(path, int64(len(content))))
}

// usedBytes returns the length of a file without the zeros at its end.
func usedBytes(content []byte) int {
	const block = 4096
	zeros := string(make([]byte, block))
	used := len(content)
	for used >= block && string(content[used-block:used]) == zeros {
		used -= block
	}
	return len(strings.TrimRight(string(content[:used]), "\x00"))
}

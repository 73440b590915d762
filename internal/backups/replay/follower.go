package replay

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcd/metrics"
	"github.com/etcd-drill/etcd-drill/internal/etcd/restoreargs"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// follower is a temporary etcd that applies the entries. It is one of two members, and this process plays the other one, the leader. The
// follower can never lead, so it expires no lease, raises no alarm and upgrades no version. It listens only on Unix sockets in its private
// directory, and knows no real member.
type follower struct {
	dir     *os.File
	version string
	process *exec.Cmd
	starter *subprocess.Starter
	exited  chan struct{}
	client  *http.Client

	last         uint64          // the index of the last entry that has been added
	sent         uint64          // the index of the last entry that has been sent
	awaited      uint64          // the index that must be applied before the window after the current one is sent
	pending      []*raftpb.Entry // the entries after sent
	pendingBytes int             // their approximate size in a message
	inWindow     int             // the bytes sent since awaited was set
}

const (
	followerURL   = "unix://peer:0"
	leaderURL     = "unix://leader:0"
	followerToken = "replay"
	// restoredIndex is the index at which etcdutl's log ends for two members. Its term is 1.
	restoredIndex = 2
	leaderTerm    = 2

	messageBytes = 1 << 20
	windowBytes  = 16 << 20
	// snapshotCount is the number of entries after which the follower flushes its database and discards entries from memory.
	snapshotCount = 10_000
	// bytesPerEntry is the size for which a large entry is followed by one empty entry, so that snapshotCount also limits the memory.
	bytesPerEntry = 8 << 10
	// stallTimeout is how long the follower may go without applying an entry. It needs minutes to load a large database.
	stallTimeout = 30 * time.Minute
)

// startFollower restores a database into the new directory dir and starts etcd on it. If keepHistory is set, compactions take effect for
// requests but remove no records. The caller must call stop.
func startFollower(ctx context.Context, etcd Etcd, database, dir string, keepHistory bool) (_ *follower, err error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	f := &follower{version: etcd.Version, last: restoredIndex, sent: restoredIndex, starter: subprocess.NewStarter()}
	defer func() {
		if err != nil {
			f.stop()
		}
	}()
	if f.dir, err = os.Open(dir); err != nil {
		return nil, err
	}
	restore := restoreargs.Member{
		Backup:         database,
		Name:           "follower",
		InitialCluster: "follower=" + followerURL + ",leader=" + leaderURL,
		Token:          followerToken,
		PeerURLs:       followerURL,
		DataDir:        "data",
		SkipHashCheck:  true, // the caller has verified it
	}
	if err := f.start(ctx, etcd.Etcdutl, "etcdutl", restore.Args()); err != nil {
		return nil, err
	}
	if <-f.exited; !f.process.ProcessState.Success() {
		return nil, errors.Join(context.Cause(ctx), f.exitError())
	}
	args := []string{
		"--name=follower", "--data-dir=data", "--listen-peer-urls=" + followerURL, "--initial-advertise-peer-urls=" + followerURL,
		"--listen-client-urls=unix://client:0", "--advertise-client-urls=unix://client:0", "--listen-metrics-urls=unix://metrics:0",
		"--unsafe-no-fsync", "--quota-backend-bytes=-1", "--max-wals=1", "--log-level=error", "--snapshot-count=" + strconv.Itoa(snapshotCount),
		// etcd raises a lease's TTL to one and a half election timeouts. With pre-vote, a timeout does not change the follower's term.
		"--heartbeat-interval=100", "--election-timeout=600", "--pre-vote=true",
	}
	if prefix := "--"; keepHistory {
		if etcdversion.IsKnown(etcd.Version) && !etcdversion.HasStableFlags(etcd.Version) {
			prefix = "--experimental-"
		}
		args = append(args, prefix+"compaction-batch-limit=1", prefix+"compaction-sleep-interval=10000h")
	}
	if err := f.start(ctx, etcd.Etcd, "etcd", args); err != nil {
		return nil, err
	}
	f.client = &http.Client{Transport: &http.Transport{DialContext: f.dial, DisableCompression: true}}
	return f, f.await(ctx, restoredIndex-1)
}

// start starts a process that is killed if this process exits.
func (f *follower) start(ctx context.Context, path, name string, args []string) error {
	log, err := os.OpenFile(f.path("log"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // only the process writes to it
	process := exec.CommandContext(ctx, path, args...)
	process.Args[0] = name
	process.Dir = f.dir.Name()
	process.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { // they may describe the real member
		return strings.HasPrefix(variable, "ETCD") || strings.HasPrefix(variable, "NOTIFY_SOCKET=")
	})
	process.Stdout = log
	process.Stderr = log
	subprocess.SetProcessGroup(process)
	if err := f.starter.Start(process); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	exited := make(chan struct{})
	f.process = process
	f.exited = exited
	go func() {
		defer close(exited)
		_ = process.Wait() // ProcessState has the result
	}()
	return nil
}

func (f *follower) path(name string) string { return filepath.Join(f.dir.Name(), name) }

// database returns the path of the follower's database.
func (f *follower) database() string { return f.path("data/member/snap/db") }

// dial connects to the socket that is named like the address. If its path is too long for a socket address, it goes through a link.
func (f *follower) dial(ctx context.Context, _, address string) (net.Conn, error) {
	const maxSocketPath = 100
	path := f.path(address)
	if len(path) <= maxSocketPath {
		return new(net.Dialer).DialContext(ctx, "unix", path)
	}
	link := fmt.Sprintf("/proc/self/fd/%d", f.dir.Fd())
	if _, err := os.Stat(link); err != nil { // as on macOS, whose $TMPDIR is long too
		link = "/tmp/etcd-drill-" + rand.Text()
		if err := os.Symlink(f.dir.Name(), link); err != nil {
			return nil, await.Permanent(fmt.Errorf("the path %s is too long for a socket: %w", shell.Path(path), err))
		}
		defer os.Remove(link) //nolint:errcheck // it reveals only a path
	}
	return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(link, address))
}

// exitError describes why a temporary process has exited.
type exitError struct{ name, status, reason string }

func (e exitError) Error() string {
	return fmt.Sprintf("the temporary %s failed (%s): %.500s", e.name, e.status, e.reason)
}

// exitError returns the error for the last process, which has exited.
func (f *follower) exitError() error {
	log, _ := bounded.ReadFile(f.path("log"), bounded.Record) // the exit status remains
	lines := strings.Split(strings.TrimSpace(string(log)), "\n")
	i := slices.IndexFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "Error: ") || strings.Contains(line, `"level":"fatal"`)
	})
	if i < 0 {
		i = len(lines) - 1
	}
	reason, _, _ := strings.Cut(lines[i], `,"stacktrace"`)
	return exitError{name: f.process.Args[0], status: f.process.ProcessState.String(), reason: shell.Escape(reason)}
}

// stop kills the follower. Its files remain.
func (f *follower) stop() {
	if f.process != nil {
		_ = f.process.Process.Kill() // it may have exited
		<-f.exited
		f.process = nil
	}
	if f.client != nil {
		f.client.CloseIdleConnections()
	}
	if f.starter != nil {
		f.starter.Close()
		f.starter = nil
		_ = f.dir.Close() // read-only
	}
}

// add makes the follower apply a request after those that have been added before.
func (f *follower) add(ctx context.Context, request []byte) error {
	f.appendEntry(request)
	for range len(request) / bytesPerEntry {
		f.appendEntry(nil)
	}
	if f.pendingBytes < messageBytes {
		return nil
	}
	return f.send(ctx)
}

// appendEntry adds an entry with a copy of the request.
func (f *follower) appendEntry(request []byte) {
	const headerBytes = 12
	f.last++
	f.pending = append(f.pending, &raftpb.Entry{Term: new(uint64(leaderTerm)), Index: new(f.last), Data: bytes.Clone(request)})
	f.pendingBytes += headerBytes + len(request)
}

// send sends the pending entries as committed ones. It waits if the follower is more than a window behind.
func (f *follower) send(ctx context.Context) error {
	if f.sent == f.last {
		return nil
	}
	self := identity.ComputeMemberID([]string{followerURL}, followerToken)
	leader := identity.ComputeMemberID([]string{leaderURL}, followerToken)
	previousTerm := uint64(leaderTerm)
	if f.sent == restoredIndex {
		previousTerm = 1
	}
	message, err := proto.Marshal(&raftpb.Message{
		Type:    raftpb.MsgApp.Enum(),
		To:      new(uint64(self)),
		From:    new(uint64(leader)),
		Term:    new(uint64(leaderTerm)),
		LogTerm: &previousTerm,
		Index:   &f.sent,
		Entries: f.pending,
		Commit:  &f.last,
	})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://peer:0/raft", bytes.NewReader(message))
	if err != nil {
		return err
	}
	request.Header.Set("X-Etcd-Cluster-ID", identity.ComputeClusterID([]identity.MemberID{self, leader}).String())
	request.Header.Set("X-Server-Version", f.version)
	if _, err := f.do(request, http.StatusNoContent); err != nil {
		return fmt.Errorf("send entries to the temporary etcd: %w", err)
	}
	f.sent = f.last
	f.pending = nil
	f.pendingBytes = 0
	if f.inWindow += len(message); f.inWindow < windowBytes {
		return nil
	}
	previous := f.awaited
	f.awaited = f.sent
	f.inWindow = 0
	return f.await(ctx, previous)
}

// do returns the body of the response to a request.
func (f *follower) do(request *http.Request, want int) ([]byte, error) {
	response, err := f.client.Do(request)
	if err != nil {
		select {
		case <-f.exited:
			return nil, await.Permanent(errors.Join(context.Cause(request.Context()), f.exitError()))
		case <-time.After(10 * time.Millisecond):
			return nil, err
		}
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	body, err := bounded.ReadAll(response.Body, bounded.Record)
	if err == nil && response.StatusCode != want {
		err = fmt.Errorf("unexpected response %s: %.200q", response.Status, body)
	}
	return body, err
}

var errNoMetric = errors.New("the temporary etcd does not have the metric")

// gauge returns the value of a metric. Metrics are the only state that etcd serves without a quorum and without a login.
func (f *follower) gauge(ctx context.Context, name string) (uint64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://metrics:0/metrics", nil)
	if err != nil {
		return 0, err
	}
	body, err := f.do(request, http.StatusOK)
	if err != nil {
		return 0, err
	}
	value, found := metrics.Parse(string(body))[name]
	if !found {
		return 0, await.Permanent(fmt.Errorf("%w %s", errNoMetric, name))
	}
	const maxExact = 1 << 53
	if value >= maxExact {
		return 0, fmt.Errorf("%s is too large to be exact", name)
	}
	return uint64(value), nil
}

// await waits until the follower responds and has applied an index that it has been sent.
func (f *follower) await(ctx context.Context, index uint64) error {
	condition := await.Condition{Name: "the temporary etcd", Interval: 20 * time.Millisecond, Timeout: stallTimeout}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		applied, err := f.gauge(ctx, "etcd_server_proposals_applied_total")
		if err == nil && index > restoredIndex && applied < index {
			return fmt.Errorf("it has applied %d of %d entries", applied, index)
		}
		return err
	})
}

// revision returns the follower's revision once it has applied all entries.
func (f *follower) revision(ctx context.Context) (int64, error) {
	if err := f.send(ctx); err != nil {
		return 0, err
	}
	if err := f.await(ctx, f.last); err != nil {
		return 0, err
	}
	revision, err := f.gauge(ctx, "etcd_debugging_mvcc_current_revision")
	return int64(revision), err
}

// rejectedTransactions returns the number of transactions that the follower has applied with an error.
func (f *follower) rejectedTransactions(ctx context.Context) (uint64, error) {
	rejected, err := f.gauge(ctx, `etcd_server_apply_duration_seconds_count{op="Txn",success="false",version="v3"}`)
	if errors.Is(err, errNoMetric) { // it appears with the first one
		return 0, nil
	}
	return rejected, err
}

// finish stops the follower once its database contains all entries. A member that has never had quorum does not shut down gracefully, so
// enough empty entries are added to trigger a Raft snapshot, which flushes the database.
func (f *follower) finish(ctx context.Context) error {
	needed := f.last
	for _, count := range []int{snapshotCount + 1, 1} { // etcd applies the last one only after it has taken the snapshot
		for range count {
			f.appendEntry(nil)
		}
		if _, err := f.revision(ctx); err != nil {
			return err
		}
	}
	f.stop()
	return useDatabase(f.database(), false, func(tx *bolt.Tx) error {
		if flushed := getNumber(tx, "consistent_index"); flushed < needed {
			return fmt.Errorf("the temporary etcd has flushed only %d of %d entries", flushed, needed)
		}
		return nil
	})
}

//go:build integration

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// damageEtcdEnv is the path of the etcd binary that writes the files for the power cuts. The default is the embedded etcd.
const damageEtcdEnv = "E2E_DAMAGE_ETCD"

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// soleMember is the process of a cluster's only member.
type soleMember struct {
	url     string
	process *exec.Cmd
	exited  chan struct{}
}

// startSoleMember starts etcd, and waits until it serves requests.
func startSoleMember(t *testing.T, dataDir string, flags ...string) *soleMember {
	t.Helper()
	m := launchSoleMember(t, dataDir, flags...)
	succeed(t, m.waitUntilServing(t.Context(), 2*time.Minute))
	return m
}

func launchSoleMember(t *testing.T, dataDir string, flags ...string) *soleMember {
	t.Helper()
	var urls [2]string
	for i := range urls {
		address, err := loopback.FreeAddress(t.Context())
		succeed(t, err)
		urls[i] = "http://" + address
	}
	m := &soleMember{url: urls[0], exited: make(chan struct{})}
	m.process = exec.Command(cmp.Or(os.Getenv(damageEtcdEnv), linked.Etcd().Program), append([]string{"--data-dir=" + dataDir,
		"--listen-client-urls=" + m.url, "--advertise-client-urls=" + m.url, "--listen-peer-urls=" + urls[1], "--bcrypt-cost=4",
		"--initial-advertise-peer-urls=" + urls[1], "--initial-cluster=default=" + urls[1], "--heartbeat-interval=20",
		"--election-timeout=200", "--max-request-bytes=9000000", "--unsafe-no-fsync"}, flags...)...)
	m.process.Args[0] = "etcd"
	m.process.Env = []string{}
	subprocess.SetProcessGroup(m.process)
	starter := subprocess.NewStarter()
	succeed(t, starter.Start(m.process))
	go func() {
		defer close(m.exited)
		defer starter.Close()
		_ = m.process.Wait() // it is killed, or it crashes
	}()
	t.Cleanup(func() { m.stop(syscall.SIGKILL) })
	return m
}

// waitUntilServing returns an error if etcd exits or does not respond in time.
func (m *soleMember) waitUntilServing(ctx context.Context, timeout time.Duration) error {
	condition := await.Condition{Name: "etcd", Interval: 20 * time.Millisecond, Timeout: timeout}
	err := await.Until(ctx, condition, func(ctx context.Context) error {
		if m.hasExited() {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond) // a new connection avoids the client's back-off
		defer cancel()
		client, err := m.login("")
		if err != nil {
			return err
		}
		if _, err = client.Get(ctx, "any"); !errors.Is(err, context.DeadlineExceeded) { // a missing login shows that it serves
			err = nil
		}
		return errors.Join(err, client.Close())
	})
	if m.hasExited() {
		return errors.New("etcd has exited")
	}
	return err
}

// login returns a client for a user whose password is the name, or for nobody.
func (m *soleMember) login(user string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: []string{m.url}, Username: user, Password: user, Logger: zap.NewNop(),
		DialTimeout: 10 * time.Second, MaxCallSendMsgSize: 1 << 24,
	})
}

func (m *soleMember) hasExited() bool {
	select {
	case <-m.exited:
		return true
	default:
		return false
	}
}

func (m *soleMember) stop(signal syscall.Signal) {
	_ = m.process.Process.Signal(signal) // it may have exited
	<-m.exited
}

// stopWithin sends SIGTERM and, after a timeout, SIGKILL, as a service manager does.
func (m *soleMember) stopWithin(timeout time.Duration) {
	kill := time.AfterFunc(timeout, func() { m.stop(syscall.SIGKILL) })
	defer kill.Stop()
	m.stop(syscall.SIGTERM)
}

const pageBytes = 4096

// pageWrite is the new content of one page.
type pageWrite struct {
	offset int
	data   []byte
}

// recordedStep is what etcd has written for one request.
type recordedStep struct {
	pages []pageWrite
	// walBytes is the length of the WAL, and acknowledged is the length of the ledger, after the request.
	walBytes, acknowledged int
	isCompaction           bool
}

// pageRecording has the files of a member whose WAL has been purged, and every later change to its database.
type pageRecording struct {
	// dir is the data directory after the last step.
	dir     string
	walFile string
	wal     []byte
	// start is the database before the first step.
	start  []byte
	steps  []recordedStep
	ledger writeLedger
}

// recordPages runs a workload. etcd commits during a request, so comparing the file after each one finds its page writes.
func recordPages(t *testing.T, isCompressible bool) *pageRecording {
	t.Helper()
	r := &pageRecording{dir: t.TempDir()}
	w := newCutWorkload(t, rand.New(rand.NewPCG(1, 0)), nil)
	w.isCompressible = isCompressible
	m := startSoleMember(t, r.dir, "--snapshot-count=100")
	w.enableAuth(m)
	w.connect(m)
	for range 700 {
		succeed(t, w.create())
	}
	w.run(500, func(bool) {})
	w.fillWALFile()
	w.run(450, func(bool) {})
	m.stop(syscall.SIGTERM)
	files, err := filepath.Glob(filepath.Join(r.dir, "member/wal/*.wal"))
	if err != nil || len(files) != 2 {
		t.Fatalf("got the WAL files %v and %v, want two", files, err)
	}
	succeed(t, os.Remove(files[0])) // as etcd's purge does after a Raft snapshot
	r.walFile = files[1]

	m = startSoleMember(t, r.dir, "--snapshot-count=100000", "--backend-batch-limit=3", "--backend-batch-interval=1h")
	w.connect(m)
	r.start = r.readDatabase(t)
	previous := r.start
	w.run(700, func(isCompaction bool) {
		current := r.readDatabase(t)
		r.readWAL(t)
		step := recordedStep{pages: changedPages(previous, current), walBytes: len(r.wal), acknowledged: len(w.ledger)}
		step.isCompaction = isCompaction
		r.steps = append(r.steps, step)
		previous = current
	})
	m.stop(syscall.SIGKILL)
	r.ledger = w.ledger
	return r
}

// readDatabase returns the pages below the higher of the two meta pages' limits.
func (r *pageRecording) readDatabase(t *testing.T) []byte {
	file, err := os.Open(filepath.Join(r.dir, "member/snap/db"))
	succeed(t, err)
	defer file.Close() //nolint:errcheck // read-only
	const limitOffset = 56
	content := make([]byte, 2*pageBytes)
	_, err = file.ReadAt(content, 0)
	succeed(t, err)
	pages := max(binary.LittleEndian.Uint64(content[limitOffset:]), binary.LittleEndian.Uint64(content[pageBytes+limitOffset:]))
	content = make([]byte, pages*pageBytes)
	_, err = file.ReadAt(content, 0)
	succeed(t, err)
	return content
}

func changedPages(previous, current []byte) (writes []pageWrite) {
	for offset := 0; offset < len(current); offset += pageBytes {
		if page := current[offset:][:pageBytes]; offset >= len(previous) || !bytes.Equal(page, previous[offset:][:pageBytes]) {
			writes = append(writes, pageWrite{offset: offset, data: bytes.Clone(page)})
		}
	}
	return writes
}

// readWAL appends the WAL's new records.
func (r *pageRecording) readWAL(t *testing.T) {
	file, err := os.Open(r.walFile)
	succeed(t, err)
	defer file.Close() //nolint:errcheck // read-only
	for {
		var length [8]byte
		_, err := file.ReadAt(length[:], int64(len(r.wal)))
		succeed(t, err)
		size := int(binary.LittleEndian.Uint32(length[:]))
		if size == 0 {
			return
		}
		frame := make([]byte, 8+(size+7)&^7)
		_, err = file.ReadAt(frame, int64(len(r.wal)))
		succeed(t, err)
		r.wal = append(r.wal, frame...)
	}
}

// databaseAfter returns the database after a step, with room for all later pages.
func (r *pageRecording) databaseAfter(last int) []byte {
	size := len(r.start)
	for _, step := range r.steps {
		for _, p := range step.pages {
			size = max(size, p.offset+pageBytes)
		}
	}
	content := make([]byte, size+16*pageBytes)
	copy(content, r.start)
	for _, step := range r.steps[:last+1] {
		step.writeTo(content)
	}
	return content
}

func (s recordedStep) writeTo(content []byte) {
	for _, p := range s.pages {
		copy(content[p.offset:], p.data)
	}
}

// writeMember creates a data directory with a database, and with the WAL as of a step.
func (r *pageRecording) writeMember(t *testing.T, database []byte, walStep int) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "m1")
	succeed(t, os.CopyFS(filepath.Join(dir, "member/snap"), os.DirFS(filepath.Join(r.dir, "member/snap"))))
	succeed(t, os.WriteFile(filepath.Join(dir, "member/snap/db"), database, 0o600))
	succeed(t, os.Mkdir(filepath.Join(dir, "member/wal"), 0o700))
	used := r.wal[:r.steps[walStep].walBytes]
	succeed(t, os.WriteFile(filepath.Join(dir, "member/wal", filepath.Base(r.walFile)), slices.Concat(used, make([]byte, 1<<16)), 0o600))
	return dir
}

// powerCut is one way in which the writes of some steps are lost.
type powerCut struct {
	kind        string
	first, last int
}

func (c powerCut) String() string {
	return fmt.Sprintf("%s in steps %d to %d", c.kind, c.first, c.last)
}

// drawPowerCut returns a power cut whose steps include a compaction, or one whose steps do not.
func (r *pageRecording) drawPowerCut(random *rand.Rand, duringCompaction bool) powerCut {
	kinds := []string{"lost last commit", "lost pages", "lost sectors", "zeroed pages", "live copy"}
	c := powerCut{kind: kinds[random.IntN(len(kinds))]}
	length := 3 + random.IntN([]int{10, 80}[random.IntN(2)])
	if c.kind == "lost last commit" {
		length = 1
	}
	for {
		c.last = 100 + random.IntN(len(r.steps)-100)
		c.first = c.last - length + 1
		hasCompaction := slices.ContainsFunc(r.steps[c.first:c.last+1], func(s recordedStep) bool { return s.isCompaction })
		if len(r.steps[c.last].pages) > 0 && hasCompaction == duringCompaction {
			return c
		}
	}
}

// damage returns the database that a power cut leaves.
func (r *pageRecording) damage(random *rand.Rand, c powerCut) []byte {
	content := r.databaseAfter(c.first - 1)
	steps := r.steps[c.first : c.last+1]
	if c.kind == "live copy" { // cp reads the file from its start while etcd commits
		copied := make([]byte, len(content))
		for i, step := range steps {
			step.writeTo(content)
			from := len(content) / pageBytes * i / len(steps) * pageBytes
			copy(copied[from:], content[from:])
		}
		return copied
	}
	block := pageBytes
	if c.kind == "lost sectors" {
		block = 512
	}
	chance := []float64{0.3, 0.6, 0.9}[random.IntN(3)]
	for _, step := range steps {
		for _, p := range step.pages {
			isLastMeta := p.offset < 2*pageBytes && c.kind == "lost last commit"
			for at := 0; at < pageBytes; at += block {
				if target := content[p.offset+at:][:block]; isLastMeta || random.Float64() < chance {
					copy(target, p.data[at:])
				} else if c.kind == "zeroed pages" {
					clear(target)
				}
			}
		}
	}
	return content
}

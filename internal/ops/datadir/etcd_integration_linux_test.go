//go:build integration

package datadir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
)

// The tests in this file run the embedded etcd, or the release in ETCD_DRILL_ETCD.
func TestMain(m *testing.M) {
	linked.Main()
	os.Exit(m.Run())
}

func etcdBinary(t *testing.T) string {
	t.Helper()
	if version := os.Getenv("ETCD_DRILL_ETCD"); release.IsVersion(version) {
		cache, err := userdir.Cache()
		check(t, err)
		built, err := release.Build(t.Context(), release.Request{Version: version, CacheDir: cache})
		check(t, err)
		return built.Etcd
	}
	dir := t.TempDir()
	check(t, linked.Etcd().Install(dir))
	return filepath.Join(dir, "etcd")
}

// server is a single-member etcd cluster.
type server struct {
	*exec.Cmd
	url    string
	exited chan struct{}
}

// startEtcd starts etcd with --initial-cluster-state=new, so it starts empty unless something prevents that.
func startEtcd(t *testing.T, l Layout, token string) *server {
	t.Helper()
	client, clientErr := loopback.FreeAddress(t.Context())
	peer, peerErr := loopback.FreeAddress(t.Context())
	check(t, errors.Join(clientErr, peerErr))
	s := &server{url: "http://" + client, exited: make(chan struct{})}
	s.Cmd = exec.Command(etcdBinary(t), "--data-dir="+l.DataDir, "--wal-dir="+l.WALDir, "--initial-cluster-state=new",
		"--listen-client-urls="+s.url, "--advertise-client-urls="+s.url, "--listen-peer-urls=http://"+peer,
		"--initial-advertise-peer-urls=http://"+peer, "--initial-cluster=default=http://"+peer, "--initial-cluster-token="+token,
		"--snapshot-count=2", "--heartbeat-interval=10", "--election-timeout=50")
	s.Env = []string{}
	s.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, s.Start())
	go func() {
		defer close(s.exited)
		_ = s.Wait() // the tests expect etcd to fail or to be killed
	}()
	t.Cleanup(s.kill)
	return s
}

func (s *server) kill() {
	_ = s.Process.Kill() // it may have exited
	<-s.exited
}

// refused is the result of append and served if etcd exits instead of serving requests.
const refused = "refused"

// append makes the value of the key "name" end in suffix and returns the new value, or refused if etcd exits. It does not add a suffix
// that is already there, so retries are harmless.
func (s *server) append(t *testing.T, suffix string) (value string) {
	t.Helper()
	client, err := harness.Dial(s.url, harness.Access{Direct: true})
	check(t, err)
	defer func() { check(t, client.Close()) }()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	go func() {
		<-s.exited
		cancel()
	}()
	err = await.Until(ctx, await.Condition{Name: "etcd"}, func(ctx context.Context) error {
		response, err := client.Get(ctx, "name")
		if err != nil {
			return err
		}
		value = suffix
		for _, kv := range response.Kvs {
			value = strings.TrimSuffix(string(kv.Value), suffix) + suffix
		}
		_, err = client.Put(ctx, "name", value)
		return err
	})
	if errors.Is(err, context.Canceled) {
		return refused
	}
	check(t, err)
	return value
}

// served starts etcd and returns the name of its data, "" if it starts empty, or refused.
func served(t *testing.T, l Layout) string {
	t.Helper()
	s := startEtcd(t, l, "empty")
	defer s.kill()
	return s.append(t, "")
}

// createData runs etcd to create data with the given name. The data includes a Raft snapshot, so it cannot be rebuilt from the WAL.
func createData(t *testing.T, l Layout, name string) {
	t.Helper()
	s := startEtcd(t, l, name)
	defer s.kill()
	for range 6 { // well above the --snapshot-count that startEtcd sets
		if got := s.append(t, name); got != name {
			t.Fatalf("create data %q: got %q", name, got)
		}
	}
}

func stageRealData(t *testing.T, d *Dir) {
	t.Helper()
	check(t, d.Stage(t.Context(), Request{Plan: "new"}, func(_ context.Context, target Layout) error {
		createData(t, target, "new")
		return nil
	}))
}

// forEachMethod runs a test for the atomic exchange and for both kinds of guarded exchange.
func forEachMethod(t *testing.T, test func(t *testing.T, h host)) {
	for _, kind := range []string{"default", "no atomic exchange", "WAL elsewhere"} {
		t.Run(kind, func(t *testing.T) {
			test(t, newHost(t, kind))
		})
	}
}

func TestEtcdServesCompleteDataOrRefusesAfterEveryStep(t *testing.T) {
	forEachMethod(t, func(t *testing.T, h host) {
		createData(t, h.Layout, "old")
		d := h.open(t)
		stageRealData(t, d)
		var results []string
		var lastState string
		d.afterStep = func() {
			state, err := exec.Command("find", h.root, "-name", storeName, "-prune", "-o", "-printf", "%p %i\n").Output()
			check(t, err)
			if string(state) == lastState {
				return // etcd does not look into the store
			}
			lastState = string(state)
			clone := t.TempDir()
			check(t, exec.Command("cp", "-a", "--sparse=always", h.root+"/.", clone).Run())
			l := Layout{DataDir: strings.Replace(h.DataDir, h.root, clone, 1), WALDir: strings.Replace(h.WALDir, h.root, clone, 1)}
			if result := served(t, l); len(results) == 0 || results[len(results)-1] != result {
				results = append(results, result)
			}
			check(t, os.RemoveAll(clone))
		}
		d.afterStep()
		atomic := !d.separateWAL && d.canExchange()
		restore(t, d, "new")
		undo(t, d, "new")
		check(t, d.Close())
		want := "old, refused, new, refused, old"
		if atomic {
			want = "old, new, old"
		}
		if got := strings.Join(results, ", "); got != want {
			t.Errorf("got results %q, want %q", got, want)
		}
		if got := served(t, h.status(t).History[1].Kept); got != "new" {
			t.Errorf("the kept data is %q, want the restored data", got)
		}
	})
}

func TestRunningEtcdIsDetected(t *testing.T) {
	forEachMethod(t, func(t *testing.T, h host) {
		s := startEtcd(t, h.Layout, "old")
		s.append(t, "old")
		wantError(t, CheckUnlocked(h.Layout), ErrLocked)
		var locks lockSet
		segments, err := resolved(t, h.Layout).live().walFiles()
		check(t, err)
		wantError(t, locks.add(segments[0], lockWAL), ErrLocked)
		h.run(t, func(t *testing.T, d *Dir, plan string) {
			check(t, stage(t, d, plan))
			wantError(t, d.Commit(t.Context()), ErrLocked)
		}, "new")
		if got := s.append(t, ""); got != "old" {
			t.Errorf("etcd serves %q, want its old data", got)
		}
	})
}

// etcd opens the old database just before the exchange, and waits for its lock. It must not go on to use it with the new WAL.
func TestEtcdThatWaitsForTheDatabaseExits(t *testing.T) {
	forEachMethod(t, func(t *testing.T, h host) {
		createData(t, h.Layout, "old")
		d := h.open(t)
		stageRealData(t, d)
		r := *d.journal.Pending
		var locks lockSet
		check(t, locks.acquire(d.live()))
		waiter := startEtcd(t, h.Layout, "empty")
		condition := await.Condition{Name: "etcd to open the database", Timeout: 2 * time.Minute}
		check(t, await.Until(t.Context(), condition, waiter.opened(d.live().db())))
		check(t, d.exchange(t.Context(), &r, &locks))
		check(t, errors.Join(locks.release(), d.Commit(t.Context()), d.Finish(), d.Close()))

		if got := waiter.append(t, ""); got != refused {
			t.Fatalf("the waiting etcd serves %q, want it to exit", got)
		}
		if live, kept := served(t, h.Layout), served(t, h.status(t).History[0].Kept); live != "new" || kept != "old" {
			t.Errorf("got live data %q and kept data %q, want new and old", live, kept)
		}
	})
}

// opened returns a condition that holds once etcd has opened the file.
func (s *server) opened(path string) func(context.Context) error {
	return func(context.Context) error {
		descriptors, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", s.Process.Pid))
		for _, descriptor := range descriptors {
			if target, _ := os.Readlink(descriptor); target == path {
				return nil
			}
		}
		return errors.Join(err, os.ErrNotExist)
	}
}

// An etcd that started just before the start guard was placed must not bootstrap a new member, which would remove the WAL directory.
func TestWALGuardAloneStopsEtcd(t *testing.T) {
	forEachMethod(t, func(t *testing.T, h host) {
		d := h.open(t)
		check(t, errors.Join(d.placeGuards(), os.Remove(d.startGuard()), d.Close()))
		if got := served(t, h.Layout); got != refused || !exists(d.walGuard()) {
			t.Errorf("got %q, want etcd to exit and to leave the WAL directory alone", got)
		}
		h.run(t, restore, "new") // the database that etcd has created is kept
		wantData(t, h.Layout, "new")
	})
}

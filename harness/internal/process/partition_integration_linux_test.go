//go:build integration

package process_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// startSingle starts a cluster of one member in a run with the given requests.
func startSingle(t *testing.T, cfg harness.RunConfig) (*harness.Member, harness.Place) {
	t.Helper()
	cfg.StateDir = t.TempDir()
	cfg.WorkDir = filepath.Join(t.TempDir(), "work")
	run, err := harness.NewRun(cfg)
	check(t, err)
	t.Cleanup(func() { check(t, run.Close(false)) })
	site, err := open(t).Open(t.Context(), run)
	check(t, err)
	t.Cleanup(func() { check(t, site.Close(t.Context(), false)) })
	layout, err := harness.NewLayout(site, 1, identity.FreshToken())
	check(t, err)
	cluster, err := harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout})
	check(t, err)
	check(t, cluster.Start(t.Context()))
	check(t, cluster.AwaitReady(t.Context(), time.Minute))
	m := cluster.Members()[0]
	place, err := site.Place(m.Name())
	check(t, err)
	return m, place
}

func TestRunWithoutNetworkFaultsHasNoProxy(t *testing.T) {
	m, place := startSingle(t, harness.RunConfig{})
	local, _ := m.Local()
	args, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", local.PID))
	check(t, err)
	if got := harness.ListenURLs(strings.Split(string(args), "\x00")); got.Client != place.ClientURL || got.Peer != place.PeerURL {
		t.Errorf("etcd listens on %+v, want the URLs in %+v", got, place)
	}
	_, reachErr := m.Reaches(t.Context(), nil)
	_, countErr := m.Dropped(t.Context())
	for _, err := range []error{m.Cut(t.Context(), nil, nil), m.Signal(t.Context(), harness.Isolate), reachErr, countErr} {
		if !errors.Is(err, harness.ErrUnsupported) {
			t.Errorf("got %v for an undeclared fault, want ErrUnsupported", err)
		}
	}
}

// A runbook starts its own etcd on the advertised URLs, and a refused connection is how a stopped member is recognized.
func TestProxiesEndWithTheProcess(t *testing.T) {
	m, place := startSingle(t, harness.RunConfig{Partitions: true, SlowNetwork: true})
	if err := m.LosePacketShare(t.Context(), 0.2, nil, nil); !errors.Is(err, harness.ErrUnsupported) {
		t.Errorf("packet loss: got %v, want ErrUnsupported", err)
	}
	check(t, m.Signal(t.Context(), harness.Isolate))
	_, err := m.Kill(t.Context())
	check(t, err)
	for _, url := range []string{place.ClientURL, place.PeerURL} {
		address := strings.TrimPrefix(url, "http://")
		if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("connecting to %s of a stopped member: got %v, want a refusal", url, err)
		}
		check(t, listen(t, address).Close())
	}
}

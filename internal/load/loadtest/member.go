//go:build integration || e2e || kube

package loadtest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

// dataDirVariable is the environment variable that makes the test binary run etcd on the given data directory instead of the tests.
const dataDirVariable = "LOAD_TEST_ETCD_DIR"

// Main runs the tests, or runs etcd if the process was started by Member.Start.
func Main(m *testing.M) {
	dir := os.Getenv(dataDirVariable)
	if dir == "" {
		os.Exit(m.Run())
	}
	if err := serve(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// serve starts etcd, prints its client URL, and blocks until standard input is closed, which also happens if the test process dies.
func serve(dir string) error {
	config := etcdtest.Config("m1", dir)
	config.InitialClusterToken = dir // gives each data directory its own cluster ID
	etcd, err := embed.StartEtcd(config)
	if err != nil {
		return err
	}
	defer etcd.Close()
	if _, err := fmt.Fprintln(os.Stdout, etcdtest.ClientURL(etcd)); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// Member is an etcd server for one test. It implements load.Target.
type Member struct {
	dir string

	mu      sync.Mutex
	url     string
	process *os.Process
}

// StartMember starts a member with an empty data directory. The member is killed when the test finishes.
func StartMember(t testing.TB) *Member {
	t.Helper()
	m := &Member{dir: t.TempDir()}
	m.Start(t)
	return m
}

// MemberAt returns a Member for a server that the test runs itself. It does not support Start, Signal and Kill.
func MemberAt(clientURL string) *Member { return &Member{url: clientURL} }

// Start starts etcd on the member's data directory and waits until it is ready. Each start picks a new port.
func (m *Member) Start(t testing.TB) {
	t.Helper()
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), os.Args[0])
	cmd.Env = append(os.Environ(), dataDirVariable+"="+m.dir)
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	check(t, err)
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	line, err := bufio.NewReader(stdout).ReadString('\n')
	check(t, err)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.url = strings.TrimSpace(line)
	m.process = cmd.Process
}

// Name returns the member's name, which is always "m1".
func (m *Member) Name() string { return "m1" }

// URL returns the member's current client URL.
func (m *Member) URL() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.url
}

// Endpoint returns the member's current endpoint.
func (m *Member) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{Client: m.URL()}, nil
}

// Signal sends a signal to the etcd process.
func (m *Member) Signal(t testing.TB, signal os.Signal) {
	t.Helper()
	check(t, m.process.Signal(signal))
}

// Kill kills the etcd process and waits until it has exited, so that its port is closed.
func (m *Member) Kill(t testing.TB) {
	t.Helper()
	check(t, m.process.Kill())
	_, err := m.process.Wait()
	check(t, err)
}

// Dial returns a client for the member. The client is closed when the test finishes.
func (m *Member) Dial(t testing.TB) *clientv3.Client {
	t.Helper()
	client, err := harness.Dial(m.URL(), harness.Access{})
	check(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// Revision returns the member's current revision.
func (m *Member) Revision(t testing.TB) int64 {
	t.Helper()
	resp, err := m.Dial(t).Get(t.Context(), "x")
	check(t, err)
	return resp.Header.Revision
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package drill

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

// stub is a site whose members are stubNodes and serve no requests.
type stub struct {
	harness.HostPlaces
	harness.Site
	nodes map[string]*stubNode
}

func (s *stub) Place(name string) (harness.Place, error) { return s.HostPlaces.Place(name) }

func (s *stub) NewDisk(context.Context, string) (harness.Disk, error) { return stubDisk{}, nil }

func (s *stub) NewNode(_ context.Context, spec harness.NodeSpec) (harness.Node, error) {
	return s.nodes[spec.Name], nil
}

type stubDisk struct{ harness.Disk }

func (stubDisk) Fetch(context.Context, string, io.Writer) error { return nil } // every file exists

// stubLogLine is the log of a stubNode whose logs field is empty.
const stubLogLine = "panic: no such page"

// exitSIGKILL is the exit code of a process that was killed with SIGKILL (128 + 9).
const exitSIGKILL = 137

// stubNode is a node with scripted behavior. Wait blocks until its context is done, unless exited or waitErr is set.
type stubNode struct {
	harness.Node
	startErr    error // returned by Start and Endpoint
	exit        harness.Exit
	exited      bool
	waitErr     error  // returned by Wait
	endpointErr error  // returned by Endpoint
	client      string // the client URL; a closed port if empty
	onStart     func()
	logs        string
}

func (n *stubNode) Start(context.Context) error {
	if n.onStart != nil {
		n.onStart()
	}
	return n.startErr
}

func (n *stubNode) Wait(ctx context.Context) (harness.Exit, error) {
	if !n.exited && n.waitErr == nil {
		<-ctx.Done()
		return harness.Exit{}, ctx.Err()
	}
	return n.exit, n.waitErr
}

func (n *stubNode) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{Client: cmp.Or(n.client, "http://127.0.0.1:1")}, errors.Join(n.startErr, n.endpointErr)
}

func (n *stubNode) Logs(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(cmp.Or(n.logs, stubLogLine+"\n"))), nil
}

// stubMembers returns a cluster of the nodes, which are named m1, m2 and so on, with the given etcd flags.
func stubMembers(t *testing.T, nodes map[string]*stubNode, args ...string) *harness.Cluster {
	t.Helper()
	site := &stub{nodes: nodes}
	layout, err := harness.NewLayout(site, len(nodes), "token")
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout, Args: args})
	if err != nil {
		t.Fatal(err)
	}
	return cluster
}

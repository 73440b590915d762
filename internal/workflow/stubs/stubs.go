package stubs

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

// ErrUnresponsive is the error of every call that fails.
var ErrUnresponsive = errors.New("no response")

// UnresponsiveRuntime is a runtime whose engine fails to open a site or to sweep a run.
type UnresponsiveRuntime struct{ harness.Runtime }

// Name implements harness.Runtime.
func (UnresponsiveRuntime) Name() string { return "deaf" }

// Engine implements harness.Runtime.
func (UnresponsiveRuntime) Engine() harness.Engine { return harness.Engine{ID: "deaf"} }

// Prepare implements harness.Runtime.
func (UnresponsiveRuntime) Prepare(context.Context, string) (harness.Prepared, error) {
	return harness.Prepared{}, nil
}

// Open implements harness.Runtime.
func (UnresponsiveRuntime) Open(context.Context, *harness.Run) (harness.Site, error) {
	return nil, ErrUnresponsive
}

// Sweep implements harness.Runtime.
func (UnresponsiveRuntime) Sweep(context.Context, string) (int, error) { return 0, ErrUnresponsive }

// IdleRuntime is a runtime that has one etcd version, and whose site runs nothing.
type IdleRuntime struct {
	UnresponsiveRuntime
	Version string
}

// Abilities implements harness.Runtime.
func (IdleRuntime) Abilities(context.Context) (harness.Abilities, error) {
	return harness.Abilities{}, nil
}

// Prepare implements harness.Runtime.
func (r IdleRuntime) Prepare(context.Context, string) (harness.Prepared, error) {
	return harness.Prepared{Version: r.Version}, nil
}

// Open implements harness.Runtime.
func (IdleRuntime) Open(context.Context, *harness.Run) (harness.Site, error) { return &Site{}, nil }

// UnresponsiveSite is an open site that cannot be closed.
type UnresponsiveSite struct{ harness.Site }

// Close implements harness.Site.
func (UnresponsiveSite) Close(context.Context, bool) error { return ErrUnresponsive }

// Site is a site whose members are Nodes and serve no requests.
type Site struct {
	harness.HostPlaces
	harness.Site
	Nodes map[string]*Node
}

// Place implements harness.Site.
func (s *Site) Place(name string) (harness.Place, error) { return s.HostPlaces.Place(name) }

// NewDisk implements harness.Site.
func (s *Site) NewDisk(context.Context, string) (harness.Disk, error) { return Disk{}, nil }

// NewNode implements harness.Site.
func (s *Site) NewNode(_ context.Context, spec harness.NodeSpec) (harness.Node, error) {
	return s.Nodes[spec.Name], nil
}

// Disk is a disk on which every file exists.
type Disk struct{ harness.Disk }

// Fetch implements harness.Disk.
func (Disk) Fetch(context.Context, string, io.Writer) error { return nil }

// LogLine is the log of a Node whose Log field is empty.
const LogLine = "panic: no such page"

// ExitSIGKILL is the exit code of a process that was killed with SIGKILL (128 + 9).
const ExitSIGKILL = 137

// Node is a node with scripted behavior. Wait blocks until its context is done, unless Exited or WaitErr is set.
type Node struct {
	harness.Node
	StartErr    error // returned by Start and Endpoint
	Exit        harness.Exit
	Exited      bool
	WaitErr     error  // returned by Wait
	EndpointErr error  // returned by Endpoint
	Client      string // the client URL; a closed port if empty
	Peer        string // the peer URL
	OnStart     func()
	Log         string
}

// Start implements harness.Node.
func (n *Node) Start(context.Context) error {
	if n.OnStart != nil {
		n.OnStart()
	}
	return n.StartErr
}

// Signal implements harness.Node. It has no effect, and fails like Endpoint.
func (n *Node) Signal(context.Context, harness.Signal) error { return n.EndpointErr }

// Wait implements harness.Node.
func (n *Node) Wait(ctx context.Context) (harness.Exit, error) {
	if !n.Exited && n.WaitErr == nil {
		<-ctx.Done()
		return harness.Exit{}, ctx.Err()
	}
	return n.Exit, n.WaitErr
}

// Endpoint implements harness.Node.
func (n *Node) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{Client: cmp.Or(n.Client, "http://127.0.0.1:1"), Peer: n.Peer}, errors.Join(n.StartErr, n.EndpointErr)
}

// Logs implements harness.Node.
func (n *Node) Logs(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(cmp.Or(n.Log, LogLine+"\n"))), nil
}

// Members returns a cluster of the nodes, which are named m1, m2 and so on, with the given etcd flags.
func Members(t *testing.T, nodes map[string]*Node, args ...string) *harness.Cluster {
	t.Helper()
	site := &Site{Nodes: nodes}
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

// Cluster returns a cluster that consists of the given node.
func Cluster(t *testing.T, node *Node) *harness.Cluster {
	t.Helper()
	return Members(t, map[string]*Node{"m1": node})
}

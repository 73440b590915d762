package drill

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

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

// stubNode is a node with scripted behavior. It never exits unless exited or wait is set.
type stubNode struct {
	harness.Node
	start    error
	exit     harness.Exit
	exited   bool
	wait     error
	endpoint error
	client   string // the client URL; a closed port if empty
	onStart  func()
	logs     string
}

func (n *stubNode) Start(context.Context) error {
	if n.onStart != nil {
		n.onStart()
	}
	return n.start
}

func (n *stubNode) Wait(ctx context.Context) (harness.Exit, error) {
	if !n.exited && n.wait == nil {
		<-ctx.Done()
		return harness.Exit{}, ctx.Err()
	}
	return n.exit, n.wait
}

func (n *stubNode) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{Client: cmp.Or(n.client, "http://127.0.0.1:1")}, errors.Join(n.start, n.endpoint)
}

func (n *stubNode) Logs(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(cmp.Or(n.logs, "panic: no such page\n"))), nil
}

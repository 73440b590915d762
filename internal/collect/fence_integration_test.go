//go:build integration

package collect

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// exitedSite is a site whose nodes exit immediately. It calls onLogs when a node's log is read.
type exitedSite struct {
	harness.Site
	onLogs func()
}

func (exitedSite) Place(string) (harness.Place, error) { return harness.Place{}, nil }

func (s exitedSite) NewNode(context.Context, harness.NodeSpec) (harness.Node, error) {
	return exitedNode{onLogs: s.onLogs}, nil
}

type exitedNode struct {
	harness.Node
	onLogs func()
}

func (exitedNode) Start(context.Context) error { return nil }

func (exitedNode) Wait(context.Context) (harness.Exit, error) { return harness.Exit{}, nil }

func (n exitedNode) Logs(context.Context) (io.ReadCloser, error) {
	n.onLogs()
	return io.NopCloser(strings.NewReader("")), nil
}

func TestCanceledFenceCheckGivesNoEvidence(t *testing.T) {
	started := harness.Started{Seat: harness.Seat{Name: "m1"}, Endpoint: harness.Endpoint{Client: loadtest.StartMember(t).URL()}}
	cluster := harness.Attach(harness.AnyCluster, []harness.Started{started}, harness.Access{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	// Reading the old member's log is the last step before the new cluster is read again.
	c := FenceCheck{Site: exitedSite{onLogs: cancel}, Member: cluster.Members()[0], New: cluster, Removed: true}
	if _, fence, err := c.Observe(ctx); fence != nil || !errors.Is(err, context.Canceled) {
		t.Errorf("got %+v and error %v, want only the cancellation", fence, err)
	}
}

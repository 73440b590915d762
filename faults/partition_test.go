package faults

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

// exitedNode is a node whose process has exited after a panic. It counts its starts.
type exitedNode struct {
	harness.Node
	starts int
}

func (n *exitedNode) Start(context.Context) error {
	n.starts++
	return nil
}

func (*exitedNode) Wait(context.Context) (harness.Exit, error) { return harness.Exit{Code: 2}, nil }

func (*exitedNode) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{}, errors.New("not running")
}

func (*exitedNode) Logs(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader("panic: tocommit is out of range\n")), nil
}

// singleNodeSite is a site that returns the same node for every member.
type singleNodeSite struct {
	harness.Site
	node harness.Node
}

func (singleNodeSite) Place(name string) (harness.Place, error) {
	return harness.HostPlaces{}.Place(name)
}

func (singleNodeSite) NewDisk(context.Context, string) (harness.Disk, error) {
	return struct{ harness.Disk }{}, nil
}

func (s singleNodeSite) NewNode(context.Context, harness.NodeSpec) (harness.Node, error) {
	return s.node, nil
}

// victimOn returns the only member of a cluster that runs on the node.
func victimOn(t *testing.T, node harness.Node) Victim {
	t.Helper()
	site := singleNodeSite{node: node}
	layout, err := harness.NewLayout(site, 1, "token")
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout})
	if err != nil {
		t.Fatal(err)
	}
	return Victim{Member: cluster.Members()[0]}
}

func TestHealRestartsOnlyVictimsThatWereExpectedToExit(t *testing.T) {
	for _, injury := range []Injury{partitionFault{}, lossyNetworkFault{}} {
		for _, expected := range []bool{false, true} {
			node := new(exitedNode)
			victim := victimOn(t, node)
			if expected {
				victim.ExpectEnd()
			}
			err := injury.Heal(t.Context(), victim)
			if restarted := node.starts > 0; err != nil || restarted != expected {
				t.Errorf("%s, exit expected: %t: got %v, restarted: %t", injury.Traits().Name, expected, err, restarted)
			}
		}
	}
}

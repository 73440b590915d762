package faults

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

// filteringNode is a node that records its last cut.
type filteringNode struct {
	harness.Node
	cut harness.Cut
}

func (n *filteringNode) Cut(_ context.Context, cut harness.Cut) error {
	n.cut = cut
	return nil
}

func (*filteringNode) Reaches(context.Context, []harness.Node) ([]bool, error) { return nil, nil }

// A runtime that was written for 0.8.0 reads only Percent, and drops all packets if that is 0.
func TestLossyNetworkSetsPercentAndShare(t *testing.T) {
	for share, percent := range map[float64]int{defaultLoss: 20, minLoss: 1, 0.29: 29, 0.126: 13, 0.999: 99} {
		node := new(filteringNode)
		victim := victimOn(t, node)
		victim.Random = rand.New(rand.NewPCG(1, 1))
		if err := (lossyNetworkFault{share: share}).Hit(t.Context(), victim); err != nil {
			t.Fatal(err)
		}
		if node.cut.Percent != percent || node.cut.Share != share {
			t.Errorf("got %+v, want %d percent and the share %g", node.cut, percent, share)
		}
	}
}

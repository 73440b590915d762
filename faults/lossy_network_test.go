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

func (*filteringNode) Dropped(context.Context) (int, error) { return 0, nil }

func TestLossyNetworkDropsTheExactShare(t *testing.T) {
	for _, share := range []float64{defaultLoss, minLoss, 0.126, 0.999} {
		node := new(filteringNode)
		victim := victimOn(t, node)
		victim.Random = rand.New(rand.NewPCG(1, 1))
		if err := (lossyNetworkFault{share: share}).Hit(t.Context(), victim); err != nil {
			t.Fatal(err)
		}
		if node.cut.Share != share {
			t.Errorf("got %+v, want the share %g", node.cut, share)
		}
	}
}

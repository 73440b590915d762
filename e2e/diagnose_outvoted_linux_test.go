//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
)

// outvoting is an outage in which two of three members restart without their data, and accept writes.
type outvoting struct {
	// Survivor is the number of the host that keeps its files, and Fate is what happens to it afterward.
	Survivor int
	Fate     faultKind
	// HasOtherIDs is set if the others restart with a different token.
	HasOtherIDs bool
	// Writes is how many writes they accept. The survivor has 60.
	Writes   int
	Compacts bool
}

// The fates of a survivor, besides kill, ruinDatabase and ruinWAL.
const (
	restartAsFollower faultKind = "restart"
	restartAsLeader   faultKind = "restart while one of the others is down"
)

func drawOutvoting(random *rand.Rand) outagePlan {
	return outvoting{
		Survivor:    random.IntN(3),
		Fate:        oneOf(random, kill, ruinDatabase, ruinWAL, restartAsFollower, restartAsFollower, restartAsLeader, restartAsLeader),
		HasOtherIDs: random.IntN(3) == 0,
		Writes:      oneOf(random, 5, 100),
		Compacts:    random.IntN(3) == 0,
	}.plan(oneOf(random, young, compacted))
}

func (v outvoting) plan(history string) outagePlan {
	return outagePlan{Voters: 3, Formation: atOnce, History: history, Backup: never, Outvoting: v}
}

// outvote injects the plan's Outvoting.
func (g *generated) outvote(ctx context.Context) {
	GinkgoHelper()
	v := g.Outvoting
	survivor := g.hosts[v.Survivor]
	g.keeps = survivor.name
	others := slices.Delete(slices.Clone(g.hosts), v.Survivor, v.Survivor+1)
	for _, h := range g.hosts {
		h.crash(ctx)
	}
	for _, h := range others {
		g.inject(ctx, wipe, h)
		if v.HasOtherIDs {
			h.set("ETCD_INITIAL_CLUSTER_TOKEN=other")
		}
		h.systemctl("start")
	}
	for _, h := range others {
		h.awaitWrite(ctx)
	}
	client := others[0].client(ctx)
	var revision int64
	for i := range v.Writes {
		key := fmt.Sprintf("/separate/%03d", i)
		Eventually(ctx, func() error {
			response, err := client.Put(ctx, key, key)
			if err == nil {
				revision = response.Header.Revision
			}
			return err
		}).Should(Succeed())
		g.separate[key] = others[0].name
	}
	if v.Compacts {
		must(client.Compact(ctx, revision))
	}
	switch {
	case v.Fate == restartAsLeader && !v.HasOtherIDs:
		others[1].crash(ctx)
		survivor.systemctl("start")
		g.awaitSettled(ctx)
		others[1].systemctl("start")
	case v.Fate == restartAsLeader || v.Fate == restartAsFollower:
		survivor.systemctl("start")
	default:
		g.inject(ctx, v.Fate, survivor)
		g.stale = survivor.name
	}
}

var _ = Describe("diagnose after a majority has restarted empty", func() {
	DescribeTable("keeps the keys of the survivor", func(ctx SpecContext, v outvoting) {
		g := v.plan(young).start(ctx, rand.New(rand.NewPCG(1, 0)))
		g.injectFaults(ctx)
		g.recover(ctx, "a")
		Expect(g.seen).To(ContainElement(diagnose.Inconsistent))
		g.expectLoss(ctx, nothing)
		g.expectSeparateWritesNamed()
	},
		Entry("that is stopped, and at a lower revision", outvoting{Fate: kill, Writes: 100}),
		Entry("that has joined them", Label("nightly"), outvoting{Fate: restartAsLeader, Writes: 5}),
		Entry("that shares their newer keys", Label("nightly"), outvoting{Survivor: 2, Fate: restartAsLeader, Writes: 100, Compacts: true}),
		Entry("that they leave hanging", Label("nightly"), outvoting{Fate: restartAsFollower, Writes: 5}),
		Entry("whose revision they have compacted", Label("nightly"), outvoting{Fate: kill, Writes: 100, Compacts: true}),
		Entry("that has only its WAL", Label("nightly"), outvoting{Fate: ruinDatabase, Writes: 100}),
		Entry("that runs with other IDs", Label("nightly"), outvoting{Fate: restartAsFollower, HasOtherIDs: true, Writes: 100}),
	)
})

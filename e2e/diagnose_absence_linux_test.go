//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
)

// churn is what clients do to the cluster while members may be stopped.
type churn struct {
	// Leased is the number of keys whose lease ends.
	Leased   int
	Compacts bool
}

func drawChurn(random *rand.Rand) churn {
	return churn{Leased: oneOf(random, 0, 10, 200), Compacts: random.IntN(3) > 0}
}

// putLeased writes the keys that endLease deletes.
func (g *generated) putLeased(ctx context.Context) {
	GinkgoHelper()
	if g.Churn.Leased == 0 {
		return
	}
	client := g.hosts[0].client(ctx)
	g.hosts[0].awaitWrite(ctx)
	g.lease = must(client.Grant(ctx, 3600)).ID
	var puts []clientv3.Op
	for i := range g.Churn.Leased {
		puts = append(puts, clientv3.OpPut(fmt.Sprint("/events/", i), "leased", clientv3.WithLease(g.lease)))
	}
	for batch := range slices.Chunk(puts, 10) {
		must(client.Txn(ctx).Then(batch...).Commit())
	}
}

// endLease revokes the lease, as the leader does when it expires, and then compacts if the plan says so.
func (g *generated) endLease(ctx context.Context) {
	GinkgoHelper()
	if g.Churn == (churn{}) {
		return
	}
	h := g.holders()[slices.IndexFunc(g.holders(), (*unitNode).isRunning)]
	h.awaitWrite(ctx) // a leader may just have been stopped
	client := h.client(ctx)
	if g.lease != 0 {
		must(client.Revoke(ctx, g.lease))
	}
	if g.Churn.Compacts {
		must(client.Compact(ctx, must(client.Get(ctx, "ready")).Header.Revision, clientv3.WithCompactPhysical()))
	}
}

// missedRestore is a restore of two members while the third is stopped.
type missedRestore struct {
	Absent int
	// Abandoned is the number of writes after the backup, and Writes the number after the restore.
	Abandoned, Writes int
	Token             string
	Bumps             bool
}

const oldToken = "etcd-cluster"

// drawAbsence draws an outage in which one member is stopped, and the others either carry on or are restored.
func drawAbsence(random *rand.Rand) outagePlan {
	absent := random.IntN(3)
	if random.IntN(2) == 0 {
		return soundAbsence(absent, drawChurn(random))
	}
	return missedRestore{
		Absent:    absent,
		Abandoned: oneOf(random, 0, 1, 20),
		Writes:    oneOf(random, 5, 150, 150),
		Token:     oneOf(random, oldToken, oldToken, oldToken, "other"),
		Bumps:     random.IntN(2) == 0,
	}.plan(drawChurn(random))
}

func soundAbsence(absent int, c churn) outagePlan {
	return outagePlan{Voters: 3, Formation: atOnce, History: young, Backup: never, Churn: c, Faults: []plannedFault{{lag, []int{absent}}}}
}

func (r missedRestore) plan(c churn) outagePlan {
	return outagePlan{Voters: 3, Formation: atOnce, History: young, Backup: afterHistory, Churn: c, Missed: r}
}

// missRestore injects the plan's Missed, with etcd's own tool.
func (g *generated) missRestore(ctx context.Context) {
	GinkgoHelper()
	r := g.Missed
	absent := g.hosts[r.Absent]
	client := absent.client(ctx)
	for i := range r.Abandoned {
		key := fmt.Sprintf("/separate/%03d", i)
		must(client.Put(ctx, key, key))
		g.separate[key] = absent.name
	}
	absent.systemctl("stop")
	g.stale = absent.name
	others := slices.Delete(slices.Clone(g.hosts), r.Absent, r.Absent+1)
	for _, h := range others {
		h.crash(ctx)
		wipeData(h)
		command := fmt.Sprintf("etcd-drill etcdutl snapshot restore %s --data-dir %s --name %s --initial-cluster %s "+
			"--initial-advertise-peer-urls %s --initial-cluster-token %s", g.backup, h.dataDir, h.name, g.cluster.memberList(), h.peerURL, r.Token)
		if r.Bumps {
			command += " --bump-revision 1000000000 --mark-compacted"
		}
		must(g.shells[h.name].run(ctx, command))
	}
	for _, h := range others {
		h.systemctl("start")
	}
	for _, h := range others {
		h.awaitWrite(ctx)
	}
	g.writeKeys(ctx, r.Writes)
}

// expectOnlyStarted checks that no data was set aside if members have only been stopped, because they all share the workload's first keys.
func (g *generated) expectOnlyStarted() {
	GinkgoHelper()
	isHarmful := func(f plannedFault) bool { return f.Kind != lag && f.Kind != kill }
	if len(g.Faults) == 0 || slices.ContainsFunc(g.Faults, isHarmful) || g.Formation == withDefaults {
		return
	}
	Expect(g.seen).NotTo(ContainElement(diagnose.Inconsistent))
	for _, h := range g.hosts {
		Expect(filepath.Glob(filepath.Join(h.dataDir, "member.old-*"))).To(BeEmpty(), "the sound member %s was replaced", h.name)
	}
}

const diagnoseAsRoot = "ETCD_DRILL_PASSWORD=secret " + plainDiagnose + " --user root"

// enableAuth enables authentication through a host's member, and returns the function that disables it.
func (o *outage) enableAuth(ctx context.Context, host string) (disable func()) {
	GinkgoHelper()
	etcdctl := "etcd-drill etcdctl --endpoints " + o.hostNamed(host).clientURL
	must(o.shells[host].run(ctx, fmt.Sprintf("%s user add root:secret && %[1]s user grant-role root root && %[1]s auth enable", etcdctl)))
	return func() {
		Eventually(ctx, func() (string, error) { return o.shells[host].run(ctx, etcdctl+" --user root:secret auth disable") }).
			Should(ContainSubstring("Disabled"))
	}
}

var _ = Describe("diagnose after a member's absence", func() {
	DescribeTable("does not start a member that has missed a restore", func(ctx SpecContext, r missedRestore) {
		g := r.plan(churn{}).start(ctx, rand.New(rand.NewPCG(1, 0)))
		g.injectFaults(ctx)
		g.recover(ctx, "a")
		Expect(g.seen).To(ContainElement(diagnose.Inconsistent))
		g.expectLoss(ctx, nothingWithoutRestore)
		g.expectMembers(ctx, g.hosts)
		g.expectSeparateWritesNamed()
	},
		Entry("with a bump", missedRestore{Abandoned: 5, Writes: 60, Token: oldToken, Bumps: true}),
		Entry("without a bump", Label("nightly"), missedRestore{Abandoned: 5, Writes: 60, Token: oldToken}),
	)

	It("starts a member whose leased keys are gone and compacted", Label("nightly"), func(ctx SpecContext) {
		g := soundAbsence(0, churn{Leased: 200, Compacts: true}).start(ctx, rand.New(rand.NewPCG(1, 0)))
		g.injectFaults(ctx)
		g.recover(ctx, "a")
		g.expectOnlyStarted()
		g.expectLoss(ctx, nothingWithoutRestore)
	})

	It("starts a member without a login if there is no quorum to log in with", Label("nightly"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		o.underLoad(ctx, func() {})
		disable := o.enableAuth(ctx, "c")
		o.hosts[0].crash(ctx)
		o.hosts[1].crash(ctx)
		Expect(alternative(o.diagnose(ctx, "a", diagnoseAsRoot), "Start it").Script).NotTo(BeEmpty())
		Expect(o.paste(ctx, "a", alternative(o.diagnose(ctx, "a", plainDiagnose), "Start it").Script)).To(BeTrue())
		disable()
		o.recover(ctx, "b")
		o.expectLoss(ctx, nothingWithoutRestore)
	})

	It("asks for the login that the comparison needs", Label("nightly"), func(ctx SpecContext) {
		g := outvoting{Fate: kill, Writes: 100}.plan(young).start(ctx, rand.New(rand.NewPCG(1, 0)))
		g.injectFaults(ctx)
		disable := g.enableAuth(ctx, "b")
		d := g.diagnose(ctx, "a", plainDiagnose)
		Expect(d.Condition).To(Equal(diagnose.Unknown))
		Expect(d.Steps).To(HaveExactElements(And(HaveField("Text", ContainSubstring("--user")), HaveField("Script", BeEmpty()))))
		Eventually(ctx, func() diagnose.Condition {
			return g.diagnose(ctx, "a", diagnoseAsRoot).Condition
		}).Should(Equal(diagnose.Inconsistent))
		disable() // the operator below has no login
		g.recover(ctx, "a")
		g.expectLoss(ctx, nothing)
	})
})

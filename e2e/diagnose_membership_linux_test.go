//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
)

var _ = Describe("diagnose", Label("nightly"), func() {
	It("adds a removed member to the first node, which has the IDs that it would get if it restarted empty",
		func(ctx SpecContext) {
			plan := outagePlan{Voters: 2, Formation: oneByOne, History: young, Backup: never, Faults: []plannedFault{{remove, []int{1}}}}
			g := plan.start(ctx, rand.New(rand.NewPCG(1, 0)))
			g.injectFaults(ctx)
			Expect(g.diagnose(ctx, "b", plainDiagnose).Condition).To(Equal(diagnose.MemberLost))
			g.recover(ctx, "b")
			g.expectLoss(ctx, nothingWithoutRestore)
			g.expectMembers(ctx, g.hosts)
		})

	DescribeTable("adds a removed member to one voter that has a learner", func(ctx SpecContext, more ...plannedFault) {
		plan := outagePlan{Voters: 2, HasLearner: true, Formation: atOnce, History: young, Backup: never}
		plan.Faults = append([]plannedFault{{remove, []int{0}}}, more...)
		g := plan.start(ctx, rand.New(rand.NewPCG(1, 0)))
		g.injectFaults(ctx)
		g.recover(ctx, "a")
		g.expectLoss(ctx, nothingWithoutRestore)
		g.expectMembers(ctx, g.hosts)
	},
		Entry("that is running"),
		Entry("that has lost its data", plannedFault{wipe, []int{2}}),
	)

	It("names the process that has locked a stopped member's database", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		o.hosts[0].systemctl("stop")
		d := o.diagnose(ctx, "a", "flock "+o.hosts[0].database()+" "+plainDiagnose)
		Expect(d.Steps[0].Text).To(MatchRegexp(`process \d+ \(flock\) has locked`))
	})

	It("replaces a pod of a StatefulSet as the manual says", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "etcd-0", "etcd-1", "etcd-2"))
		healthy, lost := o.hosts[0], o.hosts[2]
		id := identity.MemberID(must(lost.client(ctx).Get(ctx, "first")).Header.MemberId)
		lost.crash(ctx)
		wipeData(lost)
		kubectl := fmt.Sprintf("#!/bin/sh\n[ \"$1 $2 $3\" = 'exec etcd-0 --' ] && shift 3 && ETCDCTL_ENDPOINTS=%s exec etcd-drill \"$@\"\n",
			healthy.clientURL)
		Expect(os.WriteFile(filepath.Join(healthy.home, "systemd", "kubectl"), []byte(kubectl), 0o700)).To(Succeed())
		manual := []byte(strings.NewReplacer("127.0.0.1:23790", healthy.clientURL, "127.0.0.1:23791", o.hosts[1].clientURL,
			"8e9e05c52164694d", id.String(), "http://etcd-2.etcd:2380", lost.peerURL).Replace(string(must(os.ReadFile("../docs/diagnose.md")))))

		var d diagnose.Diagnosis
		Eventually(ctx, func() diagnose.Condition {
			d = o.diagnose(ctx, "etcd-0", submatches(`(?m)^(etcd-drill diagnose .* --lost etcd-2)$`, manual)[0]+" --unit none")
			return d.Condition
		}).Should(Equal(diagnose.MemberLost))
		commands := submatches(`(?m)^(kubectl exec .*)$`, manual)
		Expect(strings.ReplaceAll(strings.Join(commands, "\n"), "kubectl exec etcd-0 -- ", "")).
			To(Equal(alternative(d, "on any healthy member").Script))
		for _, command := range commands { // the manual says to repeat a command that etcd rejects at first
			Eventually(ctx, func() (string, error) { return o.shells["etcd-0"].run(ctx, command) }).WithPolling(time.Second).
				Should(ContainSubstring("Member"))
		}
		lost.setToJoin(alternative(d, "start it with").Text)
		Eventually(ctx, func() diagnose.Condition {
			lost.systemctl("start") // it exits if a peer has not applied the change yet
			return o.diagnose(ctx, "etcd-0", plainDiagnose).Condition
		}).Should(Equal(diagnose.Healthy))
		Expect(lost.isLearner(ctx)).To(BeFalse())
		o.cluster.expectKeys(ctx, "first", "ready")
	})
})

func drawMembershipFault(random *rand.Rand, kind faultKind, hosts int) plannedFault {
	f := plannedFault{Kind: kind, Hosts: random.Perm(hosts)}
	if kind == remove {
		f.Hosts = f.Hosts[:1+random.IntN(hosts)]
	} else if kind == misjoin {
		f.Hosts = f.Hosts[:1]
	}
	return f
}

// isFairToMembership is isFair for the faults of drawMembershipFault.
func (p outagePlan) isFairToMembership() bool {
	if !p.has(remove, misjoin, hidePeers) {
		return true
	}
	if p.Formation == withDefaults || p.has(relocate, forceNewCluster, restartEmpty) {
		return false
	}
	gone := p.victims(remove, misjoin)
	isGone := func(host int) bool { return slices.Contains(gone, host) }
	remaining := func(hosts []int) int {
		return len(slices.DeleteFunc(hosts, func(host int) bool { return host >= p.Voters || isGone(host) }))
	}
	voters := remaining([]int{0, 1, 2, 3, 4})
	damaged := p.victims(rollBack, ruinDatabase, ruinWAL, wipe, loseHost)
	switch {
	case p.has(hidePeers): // this operator replaces one member, and does not restore
		return voters >= 3 && len(damaged) == 1 && slices.Equal(damaged, p.victims(faultKinds()...)) &&
			!p.has(lag, loseHost, occupy, pause, partition, isolate)
	case p.has(misjoin):
		return voters > 0 && !p.has(lag) && !slices.ContainsFunc(damaged, isGone)
	}
	// A removed member finds the cluster only through its own files and settings, and nothing leads from there to a restored cluster.
	knowsPeers := p.Formation == atOnce || !slices.ContainsFunc(damaged, isGone)
	return knowsPeers && 2*remaining(damaged) < voters && 2*remaining(p.victims(lag)) < voters
}

// remainingVoter returns a client of a voter that no fault removes.
func (g *generated) remainingVoter(ctx context.Context) *clientv3.Client {
	for i, h := range g.hosts[:g.Voters] {
		if !slices.Contains(g.victims(remove, misjoin), i) {
			return h.client(ctx)
		}
	}
	panic("the plan removes every voter")
}

// memberRequest changes the member list. id is that of the entry in question, or 0 if there is none.
type memberRequest func(ctx context.Context, client *clientv3.Client, id uint64) error

// changeEntry repeats a request until the member list has an entry with a peer URL, or no longer has one.
func (g *generated) changeEntry(ctx context.Context, peerURL string, wantListed bool, request memberRequest) {
	GinkgoHelper()
	client := g.remainingVoter(ctx)
	Eventually(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Second) // a proposal is lost if the leader has just been removed
		defer cancel()
		list, err := client.MemberList(ctx, clientv3.WithSerializable())
		if err != nil {
			return err
		}
		var id uint64
		if i := slices.IndexFunc(list.Members, func(m *pb.Member) bool { return m.PeerURLs[0] == peerURL }); i >= 0 {
			id = list.Members[i].ID
		}
		if (id != 0) == wantListed {
			return nil
		}
		return fmt.Errorf("the member list has not changed; the last request ended with: %w", request(ctx, client, id))
	}).WithPolling(250 * time.Millisecond).Should(Succeed())
}

// removeMember removes a running member, as a chart's shutdown hook does. Its files may or may not record that.
func (g *generated) removeMember(ctx context.Context, h *unitNode) {
	GinkgoHelper()
	g.changeEntry(ctx, h.peerURL, false, func(ctx context.Context, client *clientv3.Client, id uint64) error {
		_, err := client.MemberRemove(ctx, id)
		return err
	})
	Eventually(ctx, h.isRunning).Should(BeFalse())
	delete(g.files, h)
}

// misjoin replaces a member, but starts it with --initial-cluster-state=new.
func (g *generated) misjoin(ctx context.Context, h *unitNode, asLearner bool) {
	GinkgoHelper()
	g.removeMember(ctx, h)
	wipeData(h)
	g.changeEntry(ctx, h.peerURL, true, func(ctx context.Context, client *clientv3.Client, _ uint64) error {
		add := client.MemberAdd
		if asLearner {
			add = client.MemberAddAsLearner
		}
		_, err := add(ctx, []string{h.peerURL})
		return err
	})
	h.set("ETCD_INITIAL_CLUSTER=" + g.cluster.memberList())
	h.set("ETCD_INITIAL_CLUSTER_STATE=new")
	h.set("ETCD_INITIAL_CLUSTER_TOKEN=" + oneOf(g.random, "etcd-cluster", "other"))
	h.systemctl("start")
	g.awaitSettled(ctx)
}

// fromOutside adds what the manual asks for on a Docker host, unless the command has it.
func (o *outage) fromOutside(host, command string) string {
	GinkgoHelper()
	dir := o.hostNamed(host).dataDir
	Expect(os.MkdirAll(dir, 0o700)).To(Succeed()) // a wiped volume still exists
	if !strings.Contains(command, "--data-dir") {
		command += " --data-dir " + dir
	}
	if !strings.Contains(command, "http://") {
		for _, h := range o.hosts {
			command += " " + h.clientURL
		}
	}
	return command
}

// doByHand takes a step for which diagnose has no commands, and reports whether there was anything to do.
func (o *outage) doByHand(host string, step diagnose.Step) bool {
	GinkgoHelper()
	switch h := o.hostNamed(host); {
	case step.Alternative:
		return false
	case strings.Contains(step.Text, "and start etcd"):
		h.setToJoin(step.Text)
		h.systemctl("start")
	case strings.Contains(step.Text, "Start it"):
		h.systemctl("start")
	case strings.Contains(step.Text, "Stop etcd"):
		h.systemctl("stop")
	default:
		return false
	}
	return true
}

// setToJoin applies the settings in a step's text.
func (u *unitNode) setToJoin(text string) {
	GinkgoHelper()
	u.set("ETCD_INITIAL_CLUSTER=" + submatches("--initial-cluster=([^`]+)`", []byte(text))[0])
	u.set("ETCD_INITIAL_CLUSTER_STATE=" + submatches(`--initial-cluster-state=(\w+)`, []byte(text))[0])
}

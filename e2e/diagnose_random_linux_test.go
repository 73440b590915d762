//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

var _ = Describe("diagnose in a generated outage", Label("nightly", "soak"), func() {
	for _, seed := range seeds("1") {
		It(fmt.Sprintf("breaks no rule and loses no recoverable write (seed %d)", seed), func(ctx SpecContext) {
			random := rand.New(rand.NewPCG(seed, 0))
			draw := drawOutage
			switch seed % 4 {
			case 0:
				draw = drawOutvoting
			case 2:
				draw = drawAbsence
			}
			plan := draw(random)
			By(fmt.Sprintf("%+v", plan))
			g := plan.start(ctx, random)
			g.injectFaults(ctx)
			recoverable := g.recoverable()
			By(fmt.Sprintf("revision %d of %d is recoverable", recoverable, g.revision))
			existing := slices.DeleteFunc(slices.Clone(g.hosts), func(h *unitNode) bool { return g.isGone(h.name) })
			stop := g.follow(ctx, existing[random.IntN(len(existing))].name, random)
			AddReportEntry("outage", fmt.Sprintf("recoverable: %t, stopped: %q", recoverable > 0, stop), ReportEntryVisibilityFailureOrVerbose)
			if stop != "" {
				Expect(recoverable).To(BeZero(), "the advice has stopped with: %s", stop)
				return
			}
			Expect(append(g.lostWrites(ctx), g.revision+1)).To(HaveEach(BeNumerically(">", recoverable)))
			g.expectSeparateWritesNamed()
			g.expectOnlyStarted()
			g.expectMembers(ctx, existing)
		})
	}
})

// outagePlan is a cluster, its past and its faults.
type outagePlan struct {
	Voters     int
	HasLearner bool
	Formation  string
	History    string
	Backup     string
	Faults     []plannedFault
	Churn      churn
	// Outvoting and Missed are zero values unless one of them replaces Faults.
	Outvoting outvoting
	Missed    missedRestore
}

// The ways in which a cluster is formed.
const (
	atOnce   = "at once"
	oneByOne = "one by one"
	// withDefaults starts each member alone, as a package does. The members are configured as a cluster later, which has no effect.
	withDefaults = "with defaults"
)

// What happens before the last writes.
const (
	young     = "young"
	compacted = "compacted, with Raft snapshots"
	purged    = "with a purged WAL"
	restored  = "restored"
)

// When the backup is saved.
const (
	never         = "never"
	beforeHistory = "before the history"
	afterHistory  = "before the last writes"
	atTheEnd      = "after the last writes"
)

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func drawOutage(random *rand.Rand) outagePlan {
	membership := oneOf(random, "", "", "", "", remove, remove, misjoin, hidePeers)
	for {
		p := outagePlan{
			Voters:     oneOf(random, 1, 1, 2, 3, 3, 3, 5),
			HasLearner: random.IntN(4) == 0,
			Formation:  oneOf(random, atOnce, atOnce, atOnce, oneByOne, oneByOne, oneByOne, withDefaults),
			History:    oneOf(random, young, young, compacted, compacted, purged, restored),
			Backup:     oneOf(random, never, beforeHistory, afterHistory, atTheEnd),
		}
		if membership != "" {
			p.Faults = []plannedFault{drawMembershipFault(random, membership, p.size())}
		}
		for range 1 + random.IntN(3) - len(p.Faults) {
			p.Faults = append(p.Faults, drawFault(random, p.size()))
		}
		isAffordable := p.History != purged || p.size() <= 2 // each WAL file takes 64 MB of writes
		isPossible := (p.Formation != withDefaults || p.Voters <= 3 && !p.HasLearner && p.History != restored) &&
			(p.History != restored || !p.HasLearner)
		if isAffordable && isPossible && p.isFair() {
			p.Churn = drawChurn(random)
			return p
		}
	}
}

func (p outagePlan) size() int {
	if p.HasLearner {
		return p.Voters + 1
	}
	return p.Voters
}

// generated is an outage that follows a plan.
type generated struct {
	*outage
	outagePlan
	random  *rand.Rand
	network *network
	// revision is the last acknowledged revision, and backupRevision is the backup's.
	revision       int64
	backupRevision int64
	lease          clientv3.LeaseID
	files          map[*unitNode]*remains
}

// start forms the cluster, and takes it through its history.
func (p outagePlan) start(ctx context.Context, random *rand.Rand) *generated {
	GinkgoHelper()
	cluster := newOwnCluster(ctx, "http", strings.Split("abcdef"[:p.size()], "")...)
	g := &generated{outage: newOutage(cluster), outagePlan: p, random: random, files: map[*unitNode]*remains{}}
	if p.has(partition, isolate, hidePeers) {
		g.network = newNetwork(ctx, cluster)
	}
	for i, n := range cluster {
		DeferCleanup(os.RemoveAll, n.home) // the preallocated WALs of many seeds would fill the disk
		listed := cluster[:max(p.Voters, i+1)]
		if p.Formation == oneByOne {
			listed = cluster[:i+1]
		}
		n.flags = append(n.flags, "--initial-cluster="+listed.memberList(), "--log-level=warn", "--max-wals=1", "--max-request-bytes=9000000")
		if p.History == compacted || p.History == purged {
			n.flags = append(n.flags, "--snapshot-count=10")
		}
		g.addHost(n)
	}
	g.form(ctx)
	g.writeKeys(ctx, 20)
	g.saveIf(ctx, beforeHistory)
	g.age(ctx)
	g.putLeased(ctx)
	g.writeKeys(ctx, 20)
	g.saveIf(ctx, afterHistory)
	return g
}

func (g *generated) form(ctx context.Context) {
	GinkgoHelper()
	for i, h := range g.hosts {
		switch {
		case g.Formation == withDefaults:
			h.startWithDefaults(ctx)
		case i == 0 || g.Formation == atOnce && i < g.Voters:
			h.systemctl("start")
		default:
			g.addMember(ctx, h, i < g.Voters)
		}
	}
}

// startWithDefaults creates a cluster of one with a different peer URL, and restarts the member with its own settings.
func (u *unitNode) startWithDefaults(ctx context.Context) {
	GinkgoHelper()
	url := "http://" + must(loopback.FreeAddress(ctx))
	u.put("systemd/hidden", fmt.Appendf(nil, "ETCD_INITIAL_ADVERTISE_PEER_URLS=%s\nETCD_INITIAL_CLUSTER=%s=%[1]s\n", url, u.name))
	for range 2 {
		u.systemctl("stop")
		u.systemctl("start")
		must(u.client(ctx).Get(ctx, "ready"))
		u.put("systemd/hidden", nil)
	}
}

// addMember adds a member as kubeadm does.
func (g *generated) addMember(ctx context.Context, h *unitNode, votes bool) {
	GinkgoHelper()
	client := g.hosts[0].client(ctx)
	var added *clientv3.MemberAddResponse
	Eventually(ctx, func() (err error) {
		added, err = client.MemberAddAsLearner(ctx, []string{h.peerURL})
		return err
	}).WithPolling(250 * time.Millisecond).Should(Succeed())
	h.set("ETCD_INITIAL_CLUSTER_STATE=existing")
	Eventually(ctx, func() bool { // it exits if a peer has not applied the change yet
		h.systemctl("start")
		return slices.ContainsFunc(must(client.MemberList(ctx)).Members, func(m *pb.Member) bool { return m.Name == h.name })
	}).WithPolling(250 * time.Millisecond).Should(BeTrue())
	if votes {
		Eventually(ctx, func() error {
			_, err := client.MemberPromote(ctx, added.Member.ID)
			return err
		}).WithPolling(100 * time.Millisecond).Should(Succeed())
	}
}

// writeKeys writes to the first host that is running, and waits until every running member of its cluster has the writes in its database.
func (g *generated) writeKeys(ctx context.Context, count int) {
	GinkgoHelper()
	running := slices.DeleteFunc(slices.Clone(g.holders()), func(h *unitNode) bool { return !h.isRunning() })
	client := running[0].client(ctx)
	var key string
	for range count {
		key = fmt.Sprintf("/load/%03d", len(g.ledger))
		Eventually(ctx, func() error { // a leader may just have been stopped
			response, err := client.Put(ctx, key, key)
			if err == nil {
				g.revision = response.Header.Revision
			}
			return err
		}).Should(Succeed())
		g.ledger[key] = g.revision
	}
	for _, h := range running {
		Eventually(ctx, func() bool { return holds(h.database(), key) }).Should(BeTrue())
		g.files[h] = &remains{database: g.revision, wal: g.revision, olderRevision: g.files[h].older()}
	}
}

// holders returns the hosts whose members receive the writes.
func (g *generated) holders() []*unitNode {
	if g.Formation == withDefaults {
		return g.hosts[:1]
	}
	return g.hosts
}

func (g *generated) saveIf(ctx context.Context, when string) {
	GinkgoHelper()
	if g.Backup == when {
		h := g.hosts[slices.IndexFunc(g.hosts, (*unitNode).isRunning)]
		must(g.shells[h.name].run(ctx, "etcd-drill etcdctl --endpoints "+h.clientURL+" snapshot save "+g.backup))
		g.backupRevision = g.revision
	}
}

func (g *generated) age(ctx context.Context) {
	GinkgoHelper()
	a := g.hosts[0]
	switch g.History {
	case compacted:
		must(a.client(ctx).Compact(ctx, g.revision))
	case purged: // etcd logs a request before it finds that the lease is missing, and purges at startup
		must(g.shells[a.name].run(ctx, "for _ in 1 2 3 4 5 6 7 8; do head -c 8100000 /dev/zero | tr '\\0' x | etcd-drill etcdctl --endpoints "+
			a.clientURL+" --max-request-bytes 9000000 --command-timeout 1m put --lease 1 x || true; done"))
		g.writeKeys(ctx, 25)
		for _, h := range g.holders() {
			h.systemctl("stop")
			h.systemctl("start")
			Eventually(ctx, h.dataDir+"/member/wal/0000000000000000-0000000000000000.wal").ShouldNot(BeAnExistingFile())
		}
	case restored:
		file := tempPath("earlier.db")
		must(g.shells[a.name].run(ctx, "etcd-drill etcdctl --endpoints "+a.clientURL+" snapshot save "+file))
		Expect(g.paste(ctx, a.name, "etcd-drill restore --force --unit etcd --manifest-dir none "+file)).To(BeTrue())
	}
}

// expectMembers checks that the hosts form one cluster, and that no replacement has left a voter as a learner.
func (g *generated) expectMembers(ctx context.Context, hosts []*unitNode) {
	GinkgoHelper()
	var voter *unitNode
	for _, h := range hosts {
		if !h.isLearner(ctx) {
			voter = h
		} else {
			Expect(g.HasLearner && h == g.hosts[g.Voters]).To(BeTrue(), "%s is a learner", h.name)
		}
	}
	var want, got []string
	for _, h := range hosts {
		want = append(want, h.name+"="+h.peerURL)
	}
	for _, m := range must(voter.client(ctx).MemberList(ctx)).Members {
		got = append(got, m.Name+"="+m.PeerURLs[0])
	}
	Expect(got).To(ConsistOf(want))
}

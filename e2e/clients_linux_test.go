package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// runStepsAsRoot is runSteps with local processes, for steps with disk or network faults.
func runStepsAsRoot(steps string, args ...string) *invocation {
	GinkgoHelper()
	if os.Getuid() != 0 {
		Skip("disk and network faults need root with local processes")
	}
	return processUser().runSteps(steps, args...)
}

var _ = Describe("the clients' figures", Label("etcd", "scenario"), func() {
	It("include a failover that the last step causes while a member is slow", Label("full"), func(ctx SpecContext) {
		p := runStepsAsRoot("slow-disk: {members: follower, delay: 5ms}; partition: leader", "--rto", "800ms")
		p.expectExit(ctx, 1)
		Expect(p.report().Clients.Elected).NotTo(BeEmpty())
		Expect(p.report().Clients.LongestGap.AtLeast).To(BeFalse())
	})

	It("meet no RTO if only the final healing ends the gap", func(ctx SpecContext) {
		p := processUser().runSteps("fill-quota", "--members", "1", "--rto", "1h", "--etcd-flag", "quota-backend-bytes=2000000")
		p.expectExit(ctx, 2)
		Expect(p.report().Clients.LongestGap.AtLeast).To(BeTrue())
		Expect(p.report().Spec.EtcdFlags).To(ConsistOf("quota-backend-bytes=2000000"))
	})

	It("count slow writes as latency, and not as a gap", Label("full"), func(ctx SpecContext) {
		p := runStepsAsRoot("slow-network: {members: all, delay: 600ms}; wait: 15s; expect: writes", "--rto", "8s",
			"--etcd-flag", "election-timeout=5000", "--etcd-flag", "heartbeat-interval=500")
		p.expectExit(ctx, 0)
		Expect(p.report().Scenario.Steps[1].Clients.MedianLatency).To(BeNumerically(">", time.Second))
	})

	It("include the wait steps of an outage", Label("full"), func(ctx SpecContext) {
		p := processUser().runSteps("kill: all; wait: 8s; heal: all", "--members", "1")
		p.expectExit(ctx, 0)
		Expect(p.report().Clients.LongestGap.Duration).To(BeNumerically(">", 8*time.Second))
	})

	It("show that an ordinary client keeps using an isolated leader", Label("full"), func(ctx SpecContext) {
		p := runStepsAsRoot("partition: leader; wait: 15s", "--auth")
		p.expectExit(ctx, 0)
		clients := p.report().Clients
		Expect(clients.Ordinary.Reads.Failed).To(BeNumerically(">", clients.Ordinary.Reads.Sent/10))
		Expect(clients.Ordinary.Failures).To(ContainElement(HaveField("Length()", BeNumerically(">", clients.LongestGap.Duration))))
		Expect(string(p.Out.Contents())).To(MatchRegexp(`failed, for at least \S+ after step 1 \(partition: leader\)`))
	})

	It("follow the members with the ordinary client", Label("full"), func(ctx SpecContext) {
		p := processUser().runSteps("add: m2; add: m3; remove: m1; wait: 12s", "--members", "1")
		p.expectExit(ctx, 0)
		// Until the election, the members forward writes to the removed leader. Those fail only when they time out.
		leaders := p.report().Clients.Measurements[0].Leaders
		lastTimeout := leaders[len(leaders)-1].From.Add(load.Patience)
		ordinary := p.report().Clients.Ordinary
		Expect(ordinary.Pending).To(BeZero())
		Expect(ordinary.Failures).NotTo(ContainElement(HaveField("To", BeTemporally(">", lastTimeout.Add(time.Second)))))
	})

	for _, seed := range seeds("1-3") {
		It(fmt.Sprintf("agree with an independent observer (seed %d)", seed), Label("full"), func(ctx SpecContext) {
			random := rand.New(rand.NewPCG(seed, 0))
			rto := time.Duration(500+random.IntN(3000)) * time.Millisecond
			steps := strings.Join(randomOutages(random), "; ")
			p := runStepsAsRoot(steps, "--rto", rto.String(), "--workers", fmt.Sprint(1<<random.IntN(6)), "--timeout", "8m")
			observer := observeFromOutside(ctx, p.Command.Process.Pid, p.Exited)
			Expect(p.ExitCode()).To(BeElementOf(0, 1, 2))
			r := p.report()
			var observed, unclipped time.Duration
			for _, m := range r.Clients.Measurements {
				isMeasured := func(at time.Time) bool {
					return !slices.ContainsFunc(m.Excluded, func(p ledger.Period) bool { return at.After(p.From) && at.Before(p.To) })
				}
				observed = max(observed, observer.longestGap(m.From, m.To, isMeasured))
				unclipped = max(unclipped, observer.longestGapStartingIn(m.From, m.To))
			}
			gap := r.Clients.LongestGap
			AddReportEntry("gap", fmt.Sprintf("measured %s (at least: %t), observed %s, exit code %d: %s",
				gap.Duration, gap.AtLeast, observed, p.ExitCode(), steps))
			tolerance := 300*time.Millisecond + observed/10
			if strings.Contains(steps, slowestNetwork) {
				// A put that is half done when this step starts is delayed only once. That splits the gap for the side that sent it.
				tolerance += 400 * time.Millisecond
			}
			Expect(gap.Duration).To(BeNumerically("<=", observed+tolerance))
			if !gap.AtLeast {
				Expect(gap.Duration).To(BeNumerically(">=", observed-tolerance))
			}
			if len(r.Scenario.Recoveries()) == 0 && r.Result() == report.Passed {
				Expect(unclipped).To(BeNumerically("<=", rto+tolerance), "the RTO was met")
			}
			expectLeadersInLogs(p.out, r.Clients.Measurements)
		})
	}
})

const slowestNetwork = "slow-network: {members: all, delay: 400ms}"

// randomOutages returns the steps of a scenario with three members.
func randomOutages(random *rand.Rand) (steps []string) {
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	wait := func() string { return fmt.Sprintf("wait: %dms", 200+random.IntN(4000)) }
	fault := func() string { return oneOf("kill", "stop", "pause", "partition", "isolate") }
	failover := func() string { return fault() + ": " + oneOf("leader", "leader", "follower") }
	slowDown := func() []string {
		return [][]string{
			nil,
			{fmt.Sprintf("slow-disk: {members: follower, delay: %dms}", 5+random.IntN(40))},
			{fmt.Sprintf("slow-network: {members: %s, delay: %dms}", oneOf("follower", "all"), 20+random.IntN(150))},
		}[random.IntN(3)]
	}
	for i := range 1 + random.IntN(2) {
		backup := fmt.Sprintf("b%d", i)
		steps = append(steps, [][]string{
			append(slowDown(), failover(), wait(), "heal: all"),
			append(slowDown(), failover(), wait(), "heal: all"),
			{slowestNetwork, wait(), wait(), "heal: all"},
			{oneOf("restart: leader", "move-leader: follower"), "compare", "writes: 50"},
			{fault() + ": majority", wait(), "heal: all"},
			{"backup: " + backup, "wipe: " + oneOf("majority", "all"), wait(), "restore: " + backup},
		}[random.IntN(6)]...)
	}
	if random.IntN(3) > 0 {
		steps = append(append(steps, slowDown()...), failover())
	}
	return steps
}

// expectLeadersInLogs checks that each leader has logged its election.
func expectLeadersInLogs(run string, measurements []ledger.Measurement) {
	GinkgoHelper()
	for _, m := range measurements {
		for _, leader := range m.Leaders {
			var logs string
			for _, path := range must(filepath.Glob(filepath.Join(run, "members", leader.Member+"*", "etcd.log"))) {
				logs += string(must(os.ReadFile(path)))
			}
			election := "became leader at term "
			if leader.Term > 0 {
				election += fmt.Sprint(leader.Term, `"`)
			}
			Expect(strings.Contains(logs, election)).To(BeTrue(), "%+v", leader)
		}
	}
}

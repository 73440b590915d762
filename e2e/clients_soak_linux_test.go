//go:build e2e && soak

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
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// The tolerances can be too tight for a busy machine.
var _ = Describe("the clients' figures", Label("soak"), func() {
	for _, seed := range seeds("1-3") {
		It(fmt.Sprintf("agree with an independent observer (seed %d)", seed), func(ctx SpecContext) {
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

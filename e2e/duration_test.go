//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// shortRehearsal pins the flags whose randomly chosen values could make a rehearsal slow.
func shortRehearsal(more ...string) []string {
	return append(strings.Fields("-w json --seed 1 --fault kill --recovery snapshot-before --during= --history= --auth=false"), more...)
}

func summaryOf(p *invocation) (summary report.Summary) {
	GinkgoHelper()
	Expect(json.Unmarshal(p.Out.Contents(), &summary)).To(Succeed())
	return summary
}

var _ = Describe("rehearse --duration", func() {
	It("finishes the running rehearsal, reports the coverage and keeps only the result", func(ctx SpecContext) {
		p := processUser().run("rehearse", shortRehearsal("--duration", "1ms", "--members", "1", "--keys", "300")...)
		p.expectExit(ctx, 0)
		summary := summaryOf(p)
		Expect(summary.Drills).To(HaveLen(1))
		Expect(summary.Exploration.Coverage.Pairs).To(BeNumerically(">", 0))
		Expect(summary.Left.Names).To(BeEmpty())
		Expect(os.ReadDir(filepath.Join(p.out, "1"))).To(ConsistOf(HaveField("Name()", "report.json")))
	})

	It("groups equal failures with --keep-going", Label("nightly"), func(ctx SpecContext) {
		flags := shortRehearsal("--duration", "1h", "--members", "1", "--keys", "300", "--rto", "1ms", "--keep-going")
		p := processUser().run("rehearse", flags...)
		Eventually(ctx, p.Err).Should(gbytes.Say("rehearsal 3: "))
		p.Interrupt()
		p.expectExit(ctx, 130)
		Expect(summaryOf(p).Exploration.Findings).To(ConsistOf(HaveField("Rehearsals", ContainElements(1, 2))))
	})

	It("fails at the deadline if a rehearsal has failed with --keep-going", Label("nightly"), func(ctx SpecContext) {
		flags := shortRehearsal("--duration", "1ms", "--members", "1", "--keys", "300", "--rto", "1ms", "--keep-going")
		p := processUser().run("rehearse", flags...)
		p.expectExit(ctx, 1)
		Expect(summaryOf(p).Exploration.Findings).To(HaveLen(1))
	})

	It("stops at the first failure, and prints a command that replays it", func(ctx SpecContext) {
		p := processUser().run("rehearse", shortRehearsal("--duration", "1h", "--members", "1", "--keys", "300", "--max-lost", "0")...)
		p.expectExit(ctx, 1)
		summary := summaryOf(p)
		Expect(summary.Drills).To(HaveLen(1))
		Expect(filepath.Join(p.out, "1", "work")).To(BeADirectory())

		words := strings.Fields(strings.ReplaceAll(summary.Exploration.Commands[0], " ''", "="))
		replay := processUser().run(words[1], words[2:]...)
		replay.expectExit(ctx, 1)
		Expect(replay.report().Title).To(Equal(summary.Drills[0].Title))
		Expect(replay.report().Seed).To(Equal(summary.Drills[0].Seed))
	})

	It("enables etcd's assertions in the members and in the replay", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		u.env = append(u.env, "ETCD_VERIFY=all")
		const flags = "-w json --duration 1ms --members 3 --fault stop --lose quorum --recovery snapshot --history= --during= --load= " +
			"--keys 300 --workers 8 --keep all --separate-wal="
		for _, separateWAL := range []bool{false, true} { // etcd cannot verify a separate WAL directory
			p := u.run("rehearse", strings.Fields(flags+strconv.FormatBool(separateWAL))...)
			p.expectExit(ctx, 0)
			summary := summaryOf(p)
			Expect(summary.Exploration.Commands[0]).To(HavePrefix("ETCD_VERIFY=all etcd-drill rehearse "))
			log := string(must(os.ReadFile(artifacts.Folder(summary.Drills[0].Folder).EtcdLog("m1"))))
			Expect(strings.Contains(log, "verification of persisted state")).To(Equal(!separateWAL))
		}
	})
})

var _ = It("fences a removed member that has a certificate for its old address", Label("nightly"), func(ctx SpecContext) {
	newUser().run("rehearse", strings.Fields("--tls --recovery replace --keys 100 --workers 4")...).expectExit(ctx, 0)
})

var _ = DescribeTable("rehearse --history passes", Label("nightly"),
	func(ctx SpecContext, flags string) {
		p := processUser().run("rehearse", strings.Fields("--keys 300 --workers 8 "+flags)...)
		p.expectExit(ctx, 0)
		p.expectNothingLeft(ctx)
	},
	Entry("with every episode and a forced new cluster",
		"--history alarms,users,downgrade,promote,replace,learner,restart --auth --recovery force-new-cluster --survivors kill --load idle"),
	Entry("with one member", "--members 1 --history alarms,users,promote,restart --lose all --recovery restart"),
)

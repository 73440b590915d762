//go:build e2e

package e2e

import (
	"context"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/types"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
)

// outageAnnouncement is the start of the message that tells the players to begin the recovery.
const outageAnnouncement = "Outage:"

var _ = Describe("gameday", func() {
	// In each entry, typed returns the commands that the players type, wantLog matches commands.log, and maxLost is the number of
	// acknowledged writes that the recovery may lose.
	DescribeTable("measures the players' recovery time and records their commands", func(
		ctx SpecContext, fault string, typed func(ctx context.Context, u user) string, wantLog types.GomegaMatcher, maxLost int64,
	) {
		u := processUser()
		stdin, enter := io.Pipe()
		u.stdin = stdin
		game := u.run("gameday", "--within", "1s", "--lose", "quorum", "--fault", fault)
		DeferCleanup(enter.Close) // the game day ends when its input is closed
		Eventually(ctx, game.Err).Should(gbytes.Say(outageAnnouncement))
		briefing := string(game.Err.Contents())
		Expect(briefing).NotTo(MatchRegexp(`taking down|quorum`), "the briefing must not reveal the fault")

		u.stdin = nil
		commands := typed(ctx, u)
		u.stdin = strings.NewReader(commands)
		shell := u.call("gameday", "join")
		shell.expectExit(ctx, 0)
		Expect(string(shell.Err.Contents())).NotTo(ContainSubstring(`"level":"fatal"`))
		Eventually(ctx, game.Err).Should(gbytes.Say("Client writes resumed"))
		must(enter.Write([]byte("\n")))
		Expect(enter.Close()).To(Succeed())
		game.expectExit(ctx, 0)
		Expect(string(game.Out.Contents())).To(ContainSubstring("PASSED"))
		Expect(string(game.Out.Contents())).NotTo(ContainSubstring("--initial-cluster-token"))
		Expect(string(must(os.ReadFile(filepath.Join(game.out, "commands.log"))))).To(wantLog)
		Expect(game.report().Verdict.Loss.Writes).To(BeNumerically("<=", maxLost))
		Expect(filepath.Join(game.out, "commands.log")).To(BeARegularFile())
		game.expectNothingLeft(ctx)

		By("joining after the game day has ended")
		late := u.call("gameday", "join")
		late.expectExit(ctx, 2)
		Expect(string(late.Err.Contents())).To(ContainSubstring("no game"))
	},
		Entry("a script", Label("command:gameday"), "kill", func(context.Context, user) string {
			return absolute(filepath.Join(runbooks, "restore.sh")) + "\n"
		}, ContainSubstring("restore.sh"), int64(math.MaxInt64)),
		Entry("the hints, which restart members that have their data", Label("nightly"), "kill", followHints,
			And(ContainSubstring("--data-dir"), Not(ContainSubstring("restore"))), int64(0)),
		Entry("the hints, which lose only writes that the survivor had not received", Label("nightly"), "wipe", followHints,
			MatchRegexp(`(?s)replay.*restore`), int64(100)),
	)

	It("fails players who lose more than the target, and says that the loss was avoidable", func(ctx SpecContext) {
		u := processUser()
		stdin, enter := io.Pipe()
		u.stdin = stdin
		game := u.run("gameday", "--within", "1s", "--lose", "quorum", "--fault", "wipe", "--max-lost", "0", "--rpo", "1h")
		DeferCleanup(enter.Close)
		Eventually(ctx, game.Err).Should(gbytes.Say(outageAnnouncement))
		u.stdin = strings.NewReader(absolute(filepath.Join(runbooks, "restore.sh")) + "\n")
		u.call("gameday", "join").expectExit(ctx, 0)
		Eventually(ctx, game.Err).Should(gbytes.Say("Client writes resumed"))
		Expect(enter.Close()).To(Succeed())
		game.expectExit(ctx, 1)
		Expect(game.report().Targets).To(HaveExactElements(HaveField("Met", true), HaveField("Met", false)))
		Expect(string(game.Out.Contents())).To(And(ContainSubstring("avoidable"), ContainSubstring("snapshot save")))
	})

	It("reports only what it observed of a restore from the players' own snapshot", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		stdin, enter := io.Pipe()
		u.stdin = stdin
		game := u.run("gameday", "--within", "1s", "--lose", "quorum", "--fault", "wipe", "--label", "participants=Ana, Zoë")
		DeferCleanup(enter.Close)
		Eventually(ctx, game.Err).Should(gbytes.Say(outageAnnouncement))
		u.stdin = strings.NewReader(restoreOwnSnapshot)
		u.call("gameday", "join").expectExit(ctx, 0)
		Eventually(ctx, game.Err).Should(gbytes.Say("Client writes resumed"))
		Expect(enter.Close()).To(Succeed())
		game.expectExit(ctx, 0)

		r := game.report()
		Expect(r.Digests).To(BeZero())
		Expect(r.Plan).To(And(HaveField("Token", BeEmpty()), HaveField("BackupSHA256", BeEmpty()), HaveField("HashChecked", BeFalse())))
		Expect(r.Inferred.ComparedWith).To(HavePrefix("the database of m"))
		Expect(r.PlayerCommands).To(ContainElement(MatchRegexp(`etcdutl snapshot restore mine.db .* our-own-token`)))
		Expect(r.Labels).To(HaveKeyWithValue("participants", "Ana, Zoë"))
		Expect(string(game.Out.Contents())).NotTo(MatchRegexp(`(?s)How much is lost\? +none.*newer than the restored backup`))
	})
})

// restoreOwnSnapshot is the input of players who restore a survivor's snapshot with their own token.
const restoreOwnSnapshot = `for m in $DRILL_MEMBERS; do
  p=DRILL_${m}_PID u=DRILL_${m}_CLIENT_URL
  [ -z "${!p}" ] || { pid=${!p} url=${!u}; }
done
etcdctl --endpoints $url snapshot save mine.db
kill -9 $pid; tail --pid $pid -f /dev/null
for m in $DRILL_MEMBERS; do
  d=DRILL_${m}_DATA_DIR p=DRILL_${m}_PEER_URL
  rm -rf "${!d}"
  etcdutl snapshot restore mine.db --name $m --data-dir "${!d}" --initial-advertise-peer-urls ${!p} \
    --initial-cluster $DRILL_INITIAL_CLUSTER --initial-cluster-token our-own-token
done
for m in $DRILL_MEMBERS; do d=DRILL_${m}_DATA_DIR f=DRILL_${m}_FLAGS; etcd --data-dir "${!d}" ${!f} >$m.log 2>&1 & done
`

// followHints returns the commands in the first and the last hint.
func followHints(ctx context.Context, u user) string {
	GinkgoHelper()
	var hints []string
	for range 4 {
		hint := u.call("gameday", "hint")
		hint.expectExit(ctx, 0)
		hints = append(hints, string(hint.Out.Contents()))
	}
	Expect(hints[1]).To(MatchRegexp(`(?s)restart.*replace.*etcd-drill open.*etcd-drill restore`))
	Expect(hints[2]).To(ContainSubstring("snapshot save"))
	// The first hint has a command after the colon in its first line. The fourth hint is a heading followed by commands.
	_, firstCommand, _ := strings.Cut(strings.SplitN(hints[0], "\n", 2)[0], ": ")
	_, commands, _ := strings.Cut(hints[3], "\n")
	return firstCommand + "\netcdctl --endpoints $DRILL_m1_CLIENT_URL --dial-timeout 1s endpoint status\n" + commands
}

var _ = Describe("check --restored", func() {
	It("compares an externally restored cluster without changing it", func(ctx SpecContext) {
		old := startCluster(ctx, drill.Spec{Members: 3})
		old.put(ctx, map[string]string{"/a": "1", "/b": "2"})
		first := old.snapshot(ctx)
		old.put(ctx, map[string]string{"/c": "3"})
		second := old.snapshot(ctx)

		restored := old.restoredFrom(ctx, first, first, first)
		urls := strings.Join(restored.endpoints(ctx), ",")
		before := must(restored.client(ctx).Get(ctx, "/a")).Header.Revision
		p := processUser().run("check", first, "--restored", urls)
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(And(ContainSubstring("PASSED"), ContainSubstring("2 keys on 3 of 3 members")))
		Expect(must(restored.client(ctx).Get(ctx, "/a")).Header.Revision).To(Equal(before))

		By("comparing with a different backup")
		p = processUser().run("check", second, "--restored", urls)
		p.expectExit(ctx, 1)
	})

	It("finds members that were restored from a newer backup than the given one", Label("nightly"), func(ctx SpecContext) {
		old := startCluster(ctx, drill.Spec{Members: 3})
		old.put(ctx, map[string]string{"/a": "1"})
		first := old.snapshot(ctx)
		old.put(ctx, map[string]string{"/b": "2"})
		second := old.snapshot(ctx)
		restored := old.restoredFrom(ctx, first, second, second)
		p := processUser().run("check", first, "--restored", strings.Join(restored.endpoints(ctx), ","))
		p.expectExit(ctx, 1)
		Expect(p.report().Runbook.Ahead).To(ConsistOf("m2", "m3"))
	})

	DescribeTable("compares a cluster that was restored from a different backup", Label("nightly"),
		func(ctx SpecContext, bump uint64, restoreNewer bool, code int) {
			old := startCluster(ctx, drill.Spec{Members: 1})
			old.put(ctx, map[string]string{"/a": "1", "/b": "2", "/c": "3"})
			older := old.snapshot(ctx)
			for i := range 30 { // more than the Raft entries that a startup adds
				old.put(ctx, map[string]string{"/d": strconv.Itoa(i)})
			}
			newer := old.snapshot(ctx)
			old.bump = bump
			toRestore, toCompare := older, newer
			if restoreNewer {
				toRestore, toCompare = newer, older
			}
			restored := old.restoredFrom(ctx, toRestore)
			p := processUser().run("check", toCompare, "--restored", restored.endpoints(ctx)[0])
			p.expectExit(ctx, code)
		},
		Entry("older: data is missing", uint64(0), false, 1),
		Entry("older, with a bumped revision", uint64(1_000_000), false, 1),
		Entry("newer: it contains all data of the given backup", uint64(0), true, 0),
		Entry("newer, with a bumped revision", uint64(1_000_000), true, 1),
	)

	It("counts the changed keys of a cluster that was compacted since the restore", Label("nightly"), func(ctx SpecContext) {
		old := startCluster(ctx, drill.Spec{Members: 1})
		old.put(ctx, map[string]string{"/a": "1", "/b": "2", "/c": "3"})
		backup := old.snapshot(ctx)
		old.bump = 1_000_000
		restored := old.restoredFrom(ctx, backup)
		client := restored.client(ctx)
		must(client.Delete(ctx, "/a"))
		must(client.Compact(ctx, must(client.Put(ctx, "/d", "later")).Header.Revision))
		p := processUser().run("check", backup, "--restored", restored.endpoints(ctx)[0])
		p.expectExit(ctx, 2)
		Expect(string(p.Out.Contents())).To(ContainSubstring("1 key in the backup could not be verified"))
	})

	It("passes a cluster that was compacted at the restored revision", Label("nightly"), func(ctx SpecContext) {
		old := startCluster(ctx, drill.Spec{Members: 1})
		old.put(ctx, map[string]string{"/a": "1", "/b": "2"})
		old.put(ctx, map[string]string{"/a": "3"})
		backup := old.snapshot(ctx)
		restored := old.restoredFrom(ctx, backup)
		client := restored.client(ctx)
		must(client.Compact(ctx, must(client.Get(ctx, "/a")).Header.Revision, clientv3.WithCompactPhysical()))
		p := processUser().run("check", backup, "--restored", restored.endpoints(ctx)[0])
		p.expectExit(ctx, 0)

		By("checking again after a client has written")
		restored.put(ctx, map[string]string{"/c": "4"})
		p = processUser().run("check", backup, "--restored", restored.endpoints(ctx)[0])
		p.expectExit(ctx, 0)
	})

	It("has no verdict on the cluster that the backup was saved from", func(ctx SpecContext) {
		cluster := startCluster(ctx, drill.Spec{Members: 1})
		cluster.put(ctx, map[string]string{"/a": "1", "/b": "2"})
		url := cluster.endpoints(ctx)[0]
		p := processUser().run("check", cluster.snapshot(ctx), "--restored", url)
		p.expectExit(ctx, 2)
		Expect(string(p.Out.Contents())).To(And(
			ContainSubstring("2 keys on 1 of 1 members"), ContainSubstring("was not restored"), MatchRegexp("Next: .*--data-dir")))
		Expect(p.report().Runbook.Old).To(BeTrue(), "the backup should be attributed to this cluster")
		p = processUser().run("check", url, "--restored", url)
		p.expectExit(ctx, 2)
		Expect(p.report().Runbook.Old).To(BeTrue(), "the snapshot should be attributed to this cluster")
	})
})

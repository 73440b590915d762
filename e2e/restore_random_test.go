//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// actionsPerSeed is the number of random actions before the operator starts to follow the messages.
const actionsPerSeed = 16

var _ = Describe("restore with a random operator", Label("nightly", "soak"), func() {
	for _, seed := range seeds("1") {
		It(fmt.Sprintf("tells the truth, deletes nothing and ends in a verified cluster (seed %d)", seed), func(ctx SpecContext) {
			o := newOperator(ctx, seed)
			for range actionsPerSeed {
				o.act(ctx)
			}
			o.followMessages(ctx)
			o.expectVerifiedCluster(ctx)
		})
	}
})

// operator restores a cluster carelessly. The seed determines the actions, but not the exact moment at which a signal arrives.
type operator struct {
	random  *rand.Rand
	cluster ownCluster
	backup  string
	walDirs map[*ownNode]string // for the nodes that have a separate WAL directory
	plans   []string            // all plans that have been shown; the last one is the right one
}

func newOperator(ctx context.Context, seed uint64) *operator {
	GinkgoHelper()
	o := &operator{random: rand.New(rand.NewPCG(seed, 0)), walDirs: map[*ownNode]string{}}
	o.cluster = newOwnCluster(ctx, "http", "a", "b", "c")
	for _, n := range o.cluster {
		n.flags = append(n.flags, "--heartbeat-interval=50", "--election-timeout=500")
		if o.random.IntN(2) == 0 {
			o.walDirs[n] = filepath.Join(n.home, "wal")
			n.flags = append(n.flags, "--wal-dir="+o.walDirs[n])
		}
		DeferCleanup(func() error { // the preallocated WALs of many seeds would fill the disk
			n.kill()
			return os.RemoveAll(n.home)
		})
	}
	o.backup = o.cluster.startAndSave(ctx)
	for _, n := range o.cluster[1:] {
		n.kill()
	}
	o.restore(ctx, o.cluster[0], "", "--dry-run")
	return o
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (o *operator) rightPlan() string { return o.plans[len(o.plans)-1] }

// act performs one random action.
func (o *operator) act(ctx context.Context) {
	GinkgoHelper()
	n := pick(o.random, o.cluster...)
	plan := pick(o.random, o.rightPlan(), o.rightPlan(), pick(o.random, o.plans...), "")
	action := pick(o.random, "restore", "restore", "restore", "restore all", "undo", "interrupt restore", "interrupt restore",
		"interrupt undo", "start", "start all", "kill", "wipe", "wipe")
	By(action + " on " + n.name)
	if o.random.IntN(5) > 0 && !strings.HasPrefix(action, "start") { // the operator sometimes forgets to stop etcd
		n.kill()
	}
	switch action {
	case "restore":
		o.restore(ctx, n, plan, pick(o.random, nil, []string{"--force"})...)
	case "restore all":
		for _, n := range o.cluster {
			n.kill()
			o.restore(ctx, n, o.rightPlan(), "--force")
		}
	case "undo":
		o.undo(ctx, n)
	case "interrupt restore":
		o.command(ctx, n, o.killer(n), restoreArguments(o.backup, plan, "--force")...)
	case "interrupt undo":
		o.command(ctx, n, o.killer(n), "--undo")
	case "start":
		o.start(ctx, n, pick(o.random, "new", "existing"))
	case "start all":
		for _, n := range o.cluster {
			o.start(ctx, n, "new")
		}
		_ = o.write(ctx, n) // the members may not have quorum
	case "kill":
		n.kill()
	case "wipe":
		o.wipe(n)
	}
}

func restoreArguments(backup, plan string, flags ...string) []string {
	if plan == "" {
		return append([]string{backup}, flags...)
	}
	return append([]string{backup, "--plan", plan}, flags...)
}

func (o *operator) restore(ctx context.Context, n *ownNode, plan string, flags ...string) *invocation {
	GinkgoHelper()
	return o.command(ctx, n, nil, restoreArguments(o.backup, plan, flags...)...)
}

func (o *operator) undo(ctx context.Context, n *ownNode) *invocation {
	GinkgoHelper()
	return o.command(ctx, n, nil, "--undo")
}

// command runs `etcd-drill restore`, and checks what must hold after every run. interrupt may be nil.
func (o *operator) command(ctx context.Context, n *ownNode, interrupt func(*invocation), args ...string) (p *invocation) {
	GinkgoHelper()
	walDir := cmp.Or(o.walDirs[n], filepath.Join(n.dataDir, "member", "wal"))
	o.expectNothingDeleted(n, !n.isRunning(), func() {
		p = n.restore(append(slices.Clone(args), "--wal-dir", walDir, "--yes")...)
		if interrupt != nil {
			interrupt(p)
		}
		Eventually(ctx, p.Exited).Should(BeClosed())
	})
	if interrupt == nil {
		Expect(p.ExitCode()).To(BeElementOf(0, 2))
	}
	if p.ExitCode() != 0 || slices.Contains(args, "--undo") {
		return p
	}
	var plan string
	if i := slices.Index(args, "--plan"); i >= 0 {
		plan = args[i+1]
	} else {
		plan = p.plan()
		o.plans = append(o.plans, plan)
	}
	if !slices.Contains(args, "--dry-run") {
		n.expectDataOf(plan, walDir)
	}
	return p
}

// killer returns a function that sends SIGKILL to a command. Most of a command's time passes before it changes anything, so the moment is
// chosen relative to the changes of the journal and of the file that blocks etcd.
func (o *operator) killer(n *ownNode) func(*invocation) {
	changes := o.random.IntN(5)
	delay := time.Duration(o.random.Int64N(int64(2 * time.Millisecond)))
	if changes == 0 {
		delay *= 100
	}
	state := func() string {
		journal, _ := os.ReadFile(filepath.Join(n.dataDir, "etcd-drill", "journal.json")) // a missing file is a state too
		_, err := os.Stat(filepath.Join(n.dataDir, "proxy"))
		return fmt.Sprint(string(journal), err)
	}
	seen := state()
	return func(p *invocation) {
		for changes > 0 && p.ExitCode() < 0 {
			<-time.After(500 * time.Microsecond)
			if now := state(); now != seen {
				seen = now
				changes--
			}
		}
		<-time.After(delay)
		p.Kill()
	}
}

// wipe removes all or some of a node's files.
func (o *operator) wipe(n *ownNode) {
	GinkgoHelper()
	n.kill()
	patterns := pick(o.random,
		[]string{"data", "wal"}, []string{"data", "wal"}, []string{"data/member", "wal/*.wal"}, []string{"data/member"},
		[]string{"data/etcd-drill"}, []string{"*/etcd-drill/incoming-*", "*/etcd-drill/staging"}, []string{"data/etcd-drill/before-*"})
	GinkgoWriter.Println("rm -rf", patterns)
	removeMatches(n.home, patterns...)
}

func removeMatches(dir string, patterns ...string) {
	GinkgoHelper()
	for _, pattern := range patterns {
		for _, path := range must(filepath.Glob(filepath.Join(dir, pattern))) {
			Expect(os.RemoveAll(path)).To(Succeed())
		}
	}
}

// followMessages stops all members, and then does only what the messages say until every node has accepted the same plan.
func (o *operator) followMessages(ctx context.Context) {
	GinkgoHelper()
	By("following the messages")
	for _, n := range o.cluster {
		n.kill()
	}
	var refused []string
	done := map[*ownNode]string{}
	for range 20 {
		plan := o.rightPlan()
		i := slices.IndexFunc(o.cluster, func(n *ownNode) bool { return done[n] != plan })
		if i < 0 {
			return
		}
		n := o.cluster[i]
		p := o.replaceData(ctx, n, plan)
		delete(done, n)
		if p.ExitCode() == 0 {
			done[n] = plan
			continue
		}
		if p.says("without --plan") {
			refused = append(refused, plan)
			p = o.replaceData(ctx, n, "")
		}
		switch finish := regexp.MustCompile(`with --plan (\S+) to finish`).FindStringSubmatch(p.message()); {
		case p.ExitCode() == 0 && slices.Contains(refused, o.rightPlan()):
			Expect(p.message()).To(ContainSubstring("with --undo first"))
			o.undo(ctx, n)
		case p.ExitCode() == 0:
			done[n] = o.rightPlan()
		case finish != nil:
			o.restore(ctx, n, finish[1])
		case p.says("--undo` again"):
			o.undo(ctx, n)
		case !p.says("without --plan") && !p.says("Run the command again"):
			Fail("the message names no way forward: " + p.message())
		}
	}
	Fail("the messages lead in a circle")
}

// replaceData restores a node, and adds --force if the message asks for that because the node has data of an unrelated cluster. Members
// that start empty create such a cluster.
func (o *operator) replaceData(ctx context.Context, n *ownNode, plan string) *invocation {
	GinkgoHelper()
	p := o.restore(ctx, n, plan)
	if p.says("does not share the backup's history") && p.says("add --force") {
		return o.restore(ctx, n, plan, "--force")
	}
	return p
}

// message returns the command's standard error without line breaks.
func (p *invocation) message() string {
	return strings.Join(strings.Fields(string(p.Err.Contents())), " ")
}

// says reports whether the command's error, which follows its other messages, contains the text.
func (p *invocation) says(text string) bool {
	_, failure, _ := strings.Cut(p.message(), "etcd-drill: ")
	return strings.Contains(failure, text)
}

package scenarios_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	"github.com/onsi/ginkgo/v2/types"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/verify/model"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// knownBug is a bug of etcd that users met. It is provoked on a release that has it, where it must be found under its name, and on one
// that does not have it, where nothing may be found.
type knownBug struct {
	Issue, Title string
	Short        bool // it needs no luck
	// Broken has the bug, and the newest release of the minor version Sound has it not any more. Sound is empty while the bug is open.
	Broken, Sound string
	Finding       drill.FindingKind
	// Tries is how many runs the bug may take to show; 1 if it needs no luck.
	Tries int

	Members int            // 1 if it is 0
	Fault   faults.Fault   // with which loseAll hits; a kill of all if it is zero
	Route   recovery.Route // RouteRestart if empty
	Lose    faults.Target  // All if empty
	Args    []string
	// Keys, ValueBytes and Workers are those of the load, for bugs that need one.
	Keys, ValueBytes, Workers int
}

// recordEntry is the name of what goes into the table of docs/developers/track-record.md: of the first spec of a bug all columns but the
// last, which is that of the second.
const recordEntry = "track record"

// When all bugs were run and passed, the table of the page is replaced.
var _ = ReportAfterSuite("track record", func(report Report) {
	rows := map[string][]string{}
	for _, spec := range report.SpecReports {
		if !slices.Contains(spec.Labels(), "track-record") {
			continue
		}
		for _, entry := range spec.ReportEntries {
			if entry.Name == recordEntry {
				issue := spec.ContainerHierarchyTexts[0]
				rows[issue] = append(rows[issue], entry.StringRepresentation())
			}
		}
		if spec.State != types.SpecStatePassed {
			return
		}
	}
	if len(rows) == 0 || os.Getenv("ETCD_DRILL_ETCD") != "" {
		return
	}
	Expect(writeRecord("../docs/developers/track-record.md", rows)).To(Succeed())
})

// writeRecord replaces the first table of the page.
func writeRecord(page string, rows map[string][]string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	var lines []string
	written := false
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "| [") {
			lines = append(lines, line)
		}
		if written || !strings.HasPrefix(line, "|---") {
			continue
		}
		written = true
		for _, issue := range slices.Sorted(maps.Keys(rows)) {
			slices.SortFunc(rows[issue], func(a, b string) int { return strings.Count(b, "|") - strings.Count(a, "|") })
			repository, number, _ := strings.Cut(issue, "#")
			lines = append(lines, fmt.Sprintf("| [%s](https://github.com/etcd-io/%s/issues/%s) | %s |\n",
				issue, repository, number, strings.Join(append(rows[issue], "none yet")[:2], " | ")))
		}
	}
	return os.WriteFile(page, []byte(strings.Join(lines, "")), 0o644)
}

// soundRuns is how often a release without the bug is tried.
const soundRuns = 5

// provokes declares the two specs of a bug. With ETCD_DRILL_ETCD there is only one: that this etcd does not have it.
func (b knownBug) provokes(provoke func(t *trial)) bool {
	labels := Label("track-record", "issue:"+b.Issue)
	if b.Short {
		labels = append(labels, "track-record-short")
	}
	return Describe(b.Issue, labels, func() {
		own := os.Getenv("ETCD_DRILL_ETCD")
		if own == "" {
			It(b.Title+", and is found on etcd "+b.Broken, Label("version:"+b.Broken), func(ctx SpecContext) {
				var found []drill.Finding
				for run := range max(b.Tries, 1) {
					found = b.try(ctx, provoke)
					if slices.ContainsFunc(found, b.isNamed) {
						AddReportEntry(recordEntry, fmt.Sprintf("%s | %s | `%s` in run %d", b.Title, b.Broken, b.Finding, run+1))
						return
					}
				}
				Fail(fmt.Sprintf("%s was not found in %d runs; the last found: %v", b.Finding, max(b.Tries, 1), found))
			})
		}
		if b.Sound == "" {
			return
		}
		newest := release.Full(b.Sound)
		sound, labels := cmp.Or(own, newest), Label("version:"+newest)
		if own != "" {
			labels = nil
		}
		It("is not found on etcd "+sound, labels, func(ctx SpecContext) {
			for range soundRuns {
				Expect(b.try(ctx, provoke)).To(BeEmpty())
			}
			AddReportEntry(recordEntry, fmt.Sprintf("%s, %d runs", sound, soundRuns))
		})
	})
}

func (b knownBug) fault() faults.Fault {
	if b.Fault == (faults.Fault{}) {
		return faults.Kill(faults.All)
	}
	return b.Fault
}

func (b knownBug) isNamed(f drill.Finding) bool { return f.Kind == b.Finding }

// argsFor returns the flags as this version of etcd calls them.
func (b knownBug) argsFor(version string) (args []string) {
	for _, arg := range b.Args {
		if semver.Compare("v"+version, "v3.6.0-alpha") < 0 {
			arg = strings.Replace(arg, "--compaction-", "--experimental-compaction-", 1)
		}
		args = append(args, arg)
	}
	return args
}

// try provokes the bug once, on a cluster of its own.
func (b knownBug) try(ctx SpecContext, provoke func(t *trial)) []drill.Finding {
	GinkgoHelper()
	id := harness.NewRunID()
	Expect(os.WriteFile(filepath.Join(suite.runs(), id), nil, 0o600)).To(Succeed())
	opts := options(id)
	opts.Keep = drill.KeepNone
	spec := versioned(drill.Spec{
		Members: max(b.Members, 1),
		Fault:   b.fault().Name(), Lose: cmp.Or(b.Lose, faults.All), Route: cmp.Or(b.Route, recovery.RouteRestart),
		Source: recovery.SavedSnapshot, Backup: drill.Before,
		Keys: max(b.Keys, 1), ValueBytes: b.ValueBytes, Workers: max(b.Workers, 1), Seed: seed() + uint64(time.Now().UnixNano()),
	})
	opts.EtcdArgs = b.argsFor(must(suite.runtime.Prepare(ctx, spec.Etcd)).Version)
	d, err := drill.Open(ctx, spec, opts)
	defer func() { Expect(d.Close(ctx)).To(Succeed()) }()
	t := &trial{ctx: ctx, drill: must(d, err), fault: b.fault()}
	t.cluster = must(d.Start(ctx))
	defer t.close()
	t.told = load.NewRecorder(digestKey(), t.scratch)
	t.writer = t.client(t.member(0))
	Expect(t.told.Begin(ctx, t.writer)).To(Succeed())
	provoke(t)
	t.conclude()
	return t.found
}

// trial is one attempt to provoke a bug. Its methods fail the spec on errors that no bug explains.
type trial struct {
	ctx     context.Context //nolint:containedctx // of one attempt, so that a bug reads like the steps of a bug report
	drill   *drill.Drill
	fault   faults.Fault
	cluster *harness.Cluster
	found   []drill.Finding

	told    *load.Recorder
	watches []*load.Watcher
	writes  []ledger.Entry
	writer  *clientv3.Client
	clients []*clientv3.Client
}

func (t *trial) member(index int) *harness.Member { return t.cluster.Members()[index] }

// client returns a new client of one member.
func (t *trial) client(m *harness.Member) *clientv3.Client {
	client := must(m.Dial(t.ctx, harness.Patient))
	t.clients = append(t.clients, client)
	return client
}

func (t *trial) close() {
	for _, c := range t.clients {
		_ = c.Close() // every call was answered by then
	}
}

// write makes one transaction and returns its revision.
func (t *trial) write(ops ...clientv3.Op) int64 {
	resp := must(t.writer.Txn(t.ctx).Then(ops...).Commit())
	e := ledger.Entry{Outcome: ledger.Acknowledged, Op: ledger.OpTxn, Revision: resp.Header.Revision, Owns: true}
	for _, op := range ops {
		change := ledger.Change{Key: ledger.Key(op.KeyBytes()), Delete: op.IsDelete()}
		if !change.Delete {
			change.Digest = ledger.Digest(digestKey(), op.ValueBytes())
		}
		e.Changes = append(e.Changes, change)
	}
	t.writes = append(t.writes, e)
	t.told.Acknowledged(e.Revision)
	return e.Revision
}

func digestKey() []byte { return []byte("track record") }

func (t *trial) put(key, value string) int64 { return t.write(clientv3.OpPut(key, value)) }

func (t *trial) remove(key string) int64 { return t.write(clientv3.OpDelete(key)) }

// fill puts n keys, and returns the last revision.
func (t *trial) fill(n int) (revision int64) {
	for i := range n {
		revision = t.put(fmt.Sprintf("fill/%d", i), "x")
	}
	return revision
}

func (t *trial) compact(revision int64, options ...clientv3.CompactOption) {
	must(t.client(t.member(0)).Compact(t.ctx, revision, options...))
}

// watch watches every key through a member.
func (t *trial) watch(m *harness.Member, from int64) *load.Watcher {
	w := must(t.told.Watch(t.ctx, t.client(m), load.WatchSpec{Member: m.Name(), From: from}))
	t.watches = append(t.watches, w)
	return w
}

// await waits until the watch was told of this revision.
func (t *trial) await(w *load.Watcher, revision int64) {
	ctx, cancel := context.WithTimeout(t.ctx, time.Minute)
	defer cancel()
	Expect(w.Await(ctx, revision)).To(Succeed())
}

// crash kills a member and starts it again.
func (t *trial) crash(m *harness.Member) {
	must(m.Kill(t.ctx))
	t.start(m)
}

// start starts a member, and finds that it ends again.
func (t *trial) start(m *harness.Member) {
	Expect(m.Start(t.ctx)).To(Succeed())
	if err := m.AwaitReady(t.ctx, t.cluster.ID(), time.Minute); err != nil && !t.ended(m) {
		Fail(err.Error())
	}
}

// read makes a linearizable read through a member.
func (t *trial) read(m *harness.Member) {
	Expect(t.told.Read(t.ctx, t.client(m), ledger.Read{Member: m.Name(), Key: ledger.SharedPrefix})).To(Succeed())
}

// ended finds a member that has ended by itself.
func (t *trial) ended(m *harness.Member) bool {
	ctx, cancel := context.WithTimeout(t.ctx, 100*time.Millisecond)
	defer cancel()
	exit, err := m.Wait(ctx)
	if err != nil {
		return false
	}
	t.find(drill.Ended, m.Name(), "%s ended with code %d: %s", m.Name(), exit.Code, m.LastLines(t.ctx, 3))
	return true
}

func (t *trial) find(kind drill.FindingKind, member, format string, args ...any) {
	t.found = append(t.found, drill.Finding{Kind: kind, Outcome: drill.Damaged, Member: member, Text: fmt.Sprintf(format, args...)})
}

// conclude adds what the clients have found.
func (t *trial) conclude() {
	for _, w := range t.watches {
		t.told.End(w)
	}
	entries := func(yield func(ledger.Entry, error) bool) {
		for _, e := range t.writes {
			if !yield(e, nil) {
				return
			}
		}
	}
	result := must(model.Judge(entries, t.told.Answers(), t.scratch))
	for _, b := range result.Breaches {
		t.find(b.Kind, b.Member, "%s", b.Text)
	}
	for _, f := range t.found[:min(len(t.found), 5)] {
		GinkgoWriter.Printf("found %s: %s\n", f.Kind, strings.TrimSpace(f.Text))
	}
}

// scratch makes a file for what the clients were told.
func (t *trial) scratch() (ledger.Spill, error) { return os.CreateTemp(GinkgoT().TempDir(), "") }

// load starts the load of the bug and returns when its keys are written.
func (t *trial) load() *drill.Load {
	load := must(t.drill.StartLoad(t.ctx, t.cluster, drill.Puts))
	Expect(load.AwaitFilled(t.ctx)).To(Succeed())
	return load
}

func (t *trial) stop(load *drill.Load) drill.Ledger { return must(load.Stop(t.ctx)) }

// loseAll hits all members under the load, starts them again, and holds their data against what was acknowledged.
func (t *trial) loseAll(load *drill.Load) {
	outage := must(t.drill.Inject(t.ctx, t.cluster, t.fault))
	written := t.stop(load)
	for _, m := range t.cluster.Members() {
		t.start(m)
	}
	if len(t.found) > 0 {
		return // a member that does not start has no data to show
	}
	Expect(t.drill.Heal(t.ctx, outage)).To(Succeed())
	verdict := must(t.drill.VerifyHealed(t.ctx, drill.Healed{Ledger: written, Outage: outage, Cluster: t.cluster}))
	t.found = append(t.found, verdict.Findings...)
}

// follower returns one through which the trial does not write.
func (t *trial) follower() *harness.Member { return followersOf(t.ctx, t.cluster.Members()[1:])[0] }

// revision is the one that the next write has.
func (t *trial) revision(m *harness.Member) int64 {
	return must(t.client(m).Get(t.ctx, "k")).Header.Revision + 1
}

// toSnapshot is how many writes a frozen member misses until it is sent a raft snapshot: etcd keeps 5000 entries for those that are late.
const toSnapshot = 12_000

// lag freezes a member while the others are written to, and thaws it. After toSnapshot writes it is sent a raft snapshot.
func (t *trial) lag(m *harness.Member, write func()) {
	Expect(m.Signal(t.ctx, harness.Freeze)).To(Succeed())
	defer func() { Expect(m.Signal(t.ctx, harness.Thaw)).To(Succeed()) }()
	write()
}

// writeMore returns when the load has written so much that a member which missed it needs a raft snapshot.
func (t *trial) writeMore(load *drill.Load) { Expect(load.AwaitMore(t.ctx, toSnapshot)).To(Succeed()) }

// awaitSnapshot returns when the member has applied a raft snapshot.
func (t *trial) awaitSnapshot(m *harness.Member) {
	Eventually(func() (string, error) { return m.Said(t.ctx, "applied snapshot") }).WithTimeout(limit).ShouldNot(BeEmpty())
}

// defragment begins to defragment a member, which may die of it. The channel is closed when that has ended.
func (t *trial) defragment(m *harness.Member) <-chan struct{} {
	client, done := t.client(m), make(chan struct{})
	go func() {
		defer close(done)
		_, _ = client.Defragment(t.ctx, client.Endpoints()[0]) // the member may be killed
	}()
	return done
}

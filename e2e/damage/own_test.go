//go:build e2e

package damage_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// ownDraw is a generated scenario with the user's backup and restore code.
type ownDraw struct {
	seed    uint64
	entry   ownEntryPoint
	method  method
	members int
	tls     bool
	auth    bool
	fault   string // the step before the restore, if any
	bump    uint64
	// inDeltas is set if the keys and the lease that a change can affect are written after the snapshot.
	inDeltas bool

	change    change // zero if the restore is correct
	byRequest bool   // the change is a request to a temporary member, and not an edit of the database
	only      string // the only member that gets the change, if it is not all of them
	// laterWrite is set if the restore puts and deletes a key of its own, which raises the revision but leaves no data.
	laterWrite bool
}

// newOwnDraw returns the seed's scenario. A round of consecutive seeds tries each change once, and a correct restore after every four
// changes. The next round tries each change with the opposite laterWrite, and with the next entry point and method.
func newOwnDraw(seed uint64) ownDraw {
	var cases []change
	for group := range slices.Chunk(changes(), 4) {
		cases = slices.Concat(cases, group[:1], []change{{}}, group[1:])
	}
	entries := ownEntryPoints()
	n := uint64(len(entries))
	round, i := (seed-1)/uint64(len(cases)), (seed-1)%uint64(len(cases))
	random := rand.New(rand.NewPCG(seed, 2))
	isHeads := func() bool { return random.IntN(2) == 0 }
	c := cases[i]
	d := ownDraw{
		seed:       seed,
		entry:      entries[(i+round)%n],
		method:     []method{plainSnapshot, withDeltas, firstMember, withDeltas}[((i+1)/2+round)%4],
		members:    pick(random, []int{1, 3}),
		auth:       c.needsUsers || random.IntN(4) == 0,
		fault:      pick(random, []string{"", "kill: all", "wipe: all"}),
		bump:       pick(random, []uint64{0, 0, recovery.UsualBump}),
		change:     c,
		laterWrite: (i+i/n+round+round/n)%2 == 1,
	}
	d.tls = d.auth || random.IntN(4) == 0
	switch {
	case d.method == firstMember:
		d.members = 3
	case d.method == withDeltas && c.backup != "": // with its deltas, any backup leads to a state that the old cluster had
		d.method = plainSnapshot
	}
	if d.method == withDeltas && !c.needsUsers { // a watch does not see users
		d.inDeltas = c.name != "" && round%4 < 2 || isHeads()
	}
	if d.method != firstMember && c.edit != nil && random.IntN(3) == 0 && !d.laterWrite { // every other round changes all members
		d.members = 3
		d.only = pick(random, []string{"m2", "m3"}) // with an edit, so that the members' revisions do not give it away
	}
	d.byRequest = c.request != nil && d.only == "" && (c.edit == nil || d.laterWrite || !c.writesKeys && isHeads())
	return d
}

// steps returns the scenario. Writes follow the subjects of the changes, so that losing a subject is never the same as losing the last
// writes.
func (d ownDraw) steps() []string {
	const writes = "writes: 20"
	subjects := []string{putKey, attachLease}
	steps := []string{writes}
	if d.auth {
		steps = append(steps, grantRole)
	}
	if !d.inDeltas {
		steps = append(steps, subjects...)
	}
	if d.change.backup == olderBackup {
		steps = append(steps, "backup: "+olderBackup)
	}
	steps = append(steps, writes, "backup: "+chosenBackup)
	if d.inDeltas {
		steps = append(steps, subjects...)
	}
	steps = append(steps, writes)
	if d.inDeltas || d.change.backup == newerBackup { // a backup waits until the earlier backups' deltas have caught up
		steps = append(steps, "backup: "+newerBackup)
	}
	if d.fault != "" {
		steps = append(steps, d.fault)
	}
	restore := "restore: " + chosenBackup
	if d.bump > 0 {
		restore = fmt.Sprintf("restore: {name: %s, bump: %d}", chosenBackup, d.bump)
	}
	return append(steps, restore, "writes: 5")
}

func (d ownDraw) String() string {
	parts := []string{d.entry.name, string(d.method), fmt.Sprint("members: ", d.members)}
	add := func(applies bool, part string) {
		if applies {
			parts = append(parts, part)
		}
	}
	add(d.tls, "TLS")
	add(d.auth, "authentication")
	add(d.change.name == "", "no change")
	add(d.change.name != "", d.change.name)
	add(d.byRequest, "by request")
	add(d.inDeltas, "in the deltas")
	add(d.only != "", "only on "+d.only)
	add(d.laterWrite, "a later write")
	return strings.Join(parts, ", ")
}

func TestChangedRestoreIsNeverGreen(t *testing.T) {
	first, last := etcdtest.SeedsOr(t, "1-3")
	testOwnDraws(t, first, last)
}

// testOwnDraws runs the scenario of each seed. The test's own reading of the restored data confirms each change.
func testOwnDraws(t *testing.T, first, last uint64) {
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			g := gomega.NewWithT(t)
			d := newOwnDraw(seed)
			t.Logf("%s: %q", d, d.steps())

			code := &ownCode{t: t, draw: d}
			got := d.entry.run(t, d, code)
			g.Expect(code.restored).NotTo(gomega.BeEmpty(), "nothing was restored:\n%s", got.text)
			code.confirmEffect(g)
			if d.change.name == "" {
				g.Expect(got.isGreen).To(gomega.BeTrue(), "the correct restore is red:\n%s", got.text)
				g.Expect(got.report.Result()).To(gomega.Equal(report.Passed), "the correct restore:\n%s", got.text)
				return
			}
			g.Expect(got.isGreen).To(gomega.BeFalse(), "the changed restore is green:\n%s", got.text)
			g.Expect(got.report.Result()).To(gomega.Equal(report.Failed), "the changed restore:\n%s", got.text)
			namesChange := func(f drill.Finding) bool { return d.change.isNamedBy(f, code.correct.subjectLease) }
			findings := got.report.Verdict.Findings
			g.Expect(slices.ContainsFunc(findings, namesChange)).To(gomega.BeTrue(), "no finding names the change:\n%+v", findings)
		})
	}
}

func TestFortySeedsCoverEveryChange(t *testing.T) {
	g := gomega.NewWithT(t)
	var drawn []string
	for seed := range uint64(40) {
		d := newOwnDraw(seed + 1)
		drawn = append(drawn, d.String())
		for _, aspect := range []any{d.laterWrite, d.entry.name, d.method} {
			drawn = append(drawn, fmt.Sprint(d.change.name, "/", aspect))
		}
	}
	for _, c := range append(changes(), change{}) {
		g.Expect(drawn).To(gomega.ContainElements(c.name+"/true", c.name+"/false"))
	}
	for _, entry := range ownEntryPoints() {
		g.Expect(drawn).To(gomega.ContainElement("/"+entry.name), "a correct restore")
	}
	for _, m := range []method{plainSnapshot, withDeltas, firstMember} {
		g.Expect(drawn).To(gomega.ContainElement("/"+string(m)), "a correct restore")
	}
	for _, pattern := range []string{
		"(key|value), by request", "TTL, in the deltas", "(key|value),.* only on", "(lease|TTL),.* only on", "(user|role|password),.* only on",
	} {
		g.Expect(drawn).To(gomega.ContainElement(gomega.MatchRegexp(pattern)))
	}
}

//go:build e2e

// Package damage_test generates scenarios in which etcd loses or changes acknowledged keys, and requires that none of them passes, whatever
// the entry point and the later steps. The files named own_* do the same for changes that the user's restore code makes.
package damage_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// draw is a generated scenario. Its only upgrade moves the members to a build that may have the defect.
type draw struct {
	seed    uint64
	entry   entryPoint
	members int
	defect  defect
	// Each episode starts and ends with a cluster that accepts writes, so an application writes before each.
	episodes [][]string
}

// newDraw returns the seed's scenario. Consecutive seeds cover all entry points.
func newDraw(seed uint64) draw {
	random := rand.New(rand.NewPCG(seed, 0))
	entries := entryPoints()
	d := draw{
		seed:    seed,
		entry:   entries[seed%uint64(len(entries))],
		members: pick(random, []int{1, 3}),
		defect:  pick(random, []defect{forgetsAll, dropsKeys, dropsLatest, changesValues}),
	}
	harmless := [][]string{
		{"kill: all", "heal: all"},
		{"stop: leader", "heal: all"},
		{"restart: all"},
		{"compact"},
		{"defragment: all"},
		{"compare"},
	}
	lasting := []string{"kill: all", "kill: leader", "stop: all", "backup: last"}
	if d.members > 1 {
		harmless = append(harmless, []string{"pause: follower", "heal: all"}, []string{"move-leader: follower"}, []string{"replace: follower"})
		lasting = append(lasting, "kill: majority", "wipe: follower")
	}
	for range random.IntN(3) {
		d.episodes = append(d.episodes, pick(random, harmless))
	}
	// The members stop gracefully, so that their WALs have nothing with which to repair the databases.
	together := []string{"stop: all", "upgrade: all", "heal: all"}
	d.episodes = append(d.episodes, pick(random, [][]string{together, together, {"upgrade: all"}}))
	for range random.IntN(3) {
		d.episodes = append(d.episodes, pick(random, harmless))
	}
	if random.IntN(2) == 0 {
		d.episodes = append(d.episodes, []string{pick(random, lasting)})
	}
	return d
}

func pick[T any](random *rand.Rand, choices []T) T { return choices[random.IntN(len(choices))] }

func TestDamageIsNeverGreen(t *testing.T) {
	first, last := etcdtest.SeedsOr(t, fmt.Sprint("1-", len(entryPoints())))
	program := buildProgram(t)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			g := gomega.NewWithT(t)
			d := newDraw(seed)
			t.Logf("%s, %d members, %s: %q", d.entry.name, d.members, d.defect, d.episodes)

			defective := newBuilds(t, program, d.defect)
			got := d.entry.run(t, d, defective)
			g.Expect(defective.damagedKeys(t)).NotTo(gomega.BeEmpty(), "the defect had no effect:\n%s", got.text)
			g.Expect(got.isGreen).To(gomega.BeFalse(), "the damaged run is green:\n%s", got.text)
			g.Expect(got.report.Result()).To(gomega.Equal(report.Failed), "the damaged run:\n%s", got.text)
			isDamage := func(f drill.Finding) bool { return f.Outcome == drill.Damaged }
			g.Expect(slices.ContainsFunc(got.report.Verdict.Findings, isDamage)).To(gomega.BeTrue(), "there is no finding:\n%s", got.text)

			got = d.entry.run(t, d, newBuilds(t, program, noDefect))
			g.Expect(got.isGreen).To(gomega.BeTrue(), "the run without damage is red:\n%s", got.text)
			g.Expect(got.report.Result()).To(gomega.Equal(report.Passed), "the run without damage:\n%s", got.text)
		})
	}
}

// builtProgram returns the binary that make has built, or builds it once, in the directory that TestMain removes.
var builtProgram = sync.OnceValues(func() (string, error) {
	if program := os.Getenv("ETCD_DRILL_PROGRAM"); program != "" {
		return program, nil
	}
	program := filepath.Join(value(os.MkdirTemp("", "program-")), "etcd-drill")
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", program, "../../cmd/etcd-drill").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the binary: %w\n%s", err, out)
	}
	return program, nil
})

func buildProgram(t *testing.T) string {
	program, err := builtProgram()
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// value returns the result of a call that sets up a test.
func value[T any](v T, err error) T {
	must(err)
	return v
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

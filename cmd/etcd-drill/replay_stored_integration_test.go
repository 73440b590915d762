//go:build integration

package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

var updateFixtures = flag.Bool("update-fixtures", false, "record the fixtures again with a live etcd")

// cutCase is a power cut that the fixture must contain, and the outcome that replay must achieve.
type cutCase struct {
	name string
	// kind is the kind of power cut, or empty for any.
	kind               string
	hasShortWAL        bool
	situation, outcome string
}

// cutCases omits the outcome "suspected", which is too rare to draw. The replay package's TestLossThatNoWALProvesIsAWarning covers it.
func cutCases() []cutCase {
	return []cutCase{
		{name: "lost-commit", kind: "lost last commit", situation: ordinaryCut, outcome: inFull},
		{name: "live-copy", kind: "live copy", situation: ordinaryCut, outcome: inFull},
		{name: "holes", kind: "lost sectors", situation: ordinaryCut, outcome: withHoles},
		{name: "compaction", situation: compactionCut, outcome: refused},
		{name: "short-wal", kind: "zeroed pages", hasShortWAL: true, situation: ordinaryCut, outcome: inFull},
		{name: "harmless", situation: ordinaryCut, outcome: asItIs},
		{name: "failed-start", kind: "lost pages", situation: afterFailedStart, outcome: inFull},
		{name: "started", situation: afterStart, outcome: asItIs},
		{name: "served", situation: afterServing, outcome: asItIs},
	}
}

// mayFollow reports whether a plan can lead to the case.
func (c cutCase) mayFollow(p cutPlan) bool {
	restarts := c.situation != ordinaryCut && c.situation != compactionCut
	return (c.kind == "" || c.kind == p.kind) && c.hasShortWAL == (p.walStep < p.last) && restarts == p.restarts &&
		(c.situation == compactionCut) == p.duringCompaction
}

// storedCuts has the ledgers for the fixture, which has the data directory NAME/m1 for each case.
type storedCuts struct {
	Ledger writeLedger
	Trials map[string]storedTrial
}

type storedTrial struct {
	// Acknowledged is the length of the ledger at the power cut, and Logged is the part of it that is in the WAL.
	Acknowledged, Logged int
	// Served and Failed have the requests after a restart.
	Served, Failed writeLedger
}

// TestPowerCuts replays the files of a real etcd that has lost page writes, and was sometimes started on what was left. It requires the
// exact result for each case, besides agreement with the ledger.
func TestPowerCuts(t *testing.T) {
	t.Parallel()
	dir := etcdtest.Fixture(t, "powercuts/members", *updateFixtures, func(dir string) { recordPowerCuts(t, dir) })
	stored := etcdtest.ReadValue[storedCuts](t, dir)
	for _, c := range cutCases() {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s, exists := stored.Trials[c.name]
			if !exists {
				t.Fatal("the fixture lacks this case. Run this test with -update-fixtures")
			}
			trial := cutTrial{
				t:         t,
				dir:       filepath.Join(dir, c.name, "m1"),
				situation: c.situation,
				ledger:    slices.Concat(stored.Ledger[:s.Logged], s.Served),
				whole:     stored.Ledger[:s.Acknowledged],
				failed:    s.Failed,
			}
			outcome, r := trial.recover()
			if outcome != c.outcome {
				t.Errorf("got the outcome %q, want %q", outcome, c.outcome)
			}
			text := fmt.Sprintf("%s\nrevision %d, base revision %d, entries %d, complete %t, holes %v, in doubt %d, warnings %d\n%s",
				outcome, r.Revision, r.BaseRevision, r.Entries, r.Complete, r.MissingRevisions, r.InDoubt, len(r.Warnings), r.Error)
			etcdtest.Golden(t, "powercuts/"+c.name, *update || *updateFixtures, strings.TrimSpace(strings.ReplaceAll(text, trial.dir, "m1")))
		})
	}
}

// recordPowerCuts draws power cuts until it has one for each case. Every trial must agree with the ledger.
func recordPowerCuts(t *testing.T, dir string) {
	const maxTrials = 80
	r := recordPages(t, true)
	stored := storedCuts{Ledger: r.ledger, Trials: map[string]storedTrial{}}
	missing := cutCases()
	for seed, trials := uint64(1), 0; len(missing) > 0 && trials < maxTrials; seed++ {
		p := drawCutPlan(r, seed)
		if !slices.ContainsFunc(missing, func(c cutCase) bool { return c.mayFollow(p) }) {
			continue
		}
		trials++
		trial := newCutTrial(t, r, p)
		s := storedTrial{Acknowledged: len(trial.whole), Logged: r.steps[p.walStep].acknowledged, Failed: trial.failed}
		s.Served = trial.ledger[s.Logged:]
		outcome, _ := trial.recover()
		i := slices.IndexFunc(missing, func(c cutCase) bool { return c.mayFollow(p) && c.situation == trial.situation && c.outcome == outcome })
		if i >= 0 {
			stored.Trials[missing[i].name] = s
			succeed(t, os.CopyFS(filepath.Join(dir, missing[i].name, "m1"), os.DirFS(trial.dir)))
			missing = slices.Delete(missing, i, i+1)
		}
		succeed(t, os.RemoveAll(filepath.Dir(trial.dir)))
	}
	if len(missing) > 0 {
		t.Fatalf("none of %d power cuts resulted in %+v. Run the command again, because etcd chooses different pages", maxTrials, missing)
	}
	etcdtest.WriteValue(t, dir, stored)
}

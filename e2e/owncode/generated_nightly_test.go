//go:build e2e && nightly

package owncode_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

const (
	saveScript = `etcdctl --endpoints "${DRILL_ENDPOINTS%%,*}" snapshot save "$DRILL_STORE/etcd.db"`
	// runbookScript runs the restore command for each member.
	runbookScript = `for m in $DRILL_MEMBERS; do
  eval "pid=\${DRILL_${m}_PID:-}"
  [ -z "$pid" ] || { kill -9 "$pid"; while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done; }
done
for m in $DRILL_MEMBERS; do
  eval "data=\$DRILL_${m}_DATA_DIR-$$ peer=\$DRILL_${m}_PEER_URL flags=\$DRILL_${m}_FLAGS"
  DRILL_NAME=$m DRILL_DATA_DIR=$data DRILL_PEER_URL=$peer DRILL_TOKEN=new-$$ %s
  nohup etcd --data-dir "$data" $flags >"$data.log" 2>&1 &
done`
)

func script(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script.sh")
	must(0, os.WriteFile(path, []byte("#!/bin/sh\nset -eu\n"+text+"\n"), 0o700))
	return path
}

// logging turns an error into a log line.
type logging struct{ testing.TB }

func (l logging) Error(args ...any) { l.Log(args...) }

func TestGeneratedDefectsFailUnlessTheyAreKnown(t *testing.T) {
	first, last := etcdtest.SeedsOr(t, "1-15")
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { testDefect(t, seed) })
	}
}

// testDefect covers each defect in five consecutive seeds, and each of its forms in fifteen.
func testDefect(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	d := defects()[seed%5]
	form := []string{"function", "command", "runbook"}[seed%3]
	if form == "runbook" && d.disaster == "" {
		form = "command"
	}
	spec := smallSpec(t, 2+random.IntN(2))
	if d.disaster == "one-member" { // its code runs a member, which needs quorum
		spec.Members = 1
	}
	spec.Keys += random.IntN(200)
	spec.Seed = seed
	t.Logf("%s, as a %s, with %d members", d.name, form, spec.Members)

	g := NewWithT(t)
	failed := d.run(t, form, spec)
	g.Expect(failed.Verdict.Outcome).To(Equal(drill.Damaged))
	g.Expect(failed.Verdict.Findings).To(ContainElement(HaveField("Kind", d.kind)))

	spec.Known = fmt.Sprintf("- {kind: %s, reason: accepted for this test}", d.kind)
	if verdict.ConcernsKeys(d.kind) {
		g.Expect(spec.Check()).To(MatchError(drill.ErrUsage))
		return
	}
	known := d.run(t, form, spec)
	if d.endsScenario && form != "runbook" {
		g.Expect(known.Verdict.Outcome).To(Equal(drill.Damaged), "the rest of the scenario was not tested")
		return
	}
	g.Expect(known.Verdict).To(And(HaveField("Outcome", drill.Intact), HaveField("Known", ConsistOf(HaveField("Kind", d.kind)))))
}

// run returns the report of a test with the defect in a function, a command or a runbook.
func (d defect) run(t *testing.T, form string, spec drill.Spec) drill.Report {
	t.Helper()
	command := fmt.Sprintf("%s=%q %q", envDefect, d.name, must(os.Executable()))
	switch form {
	case "function":
		etcd := drilltest.Start(failing{t}, spec)
		etcd.UseBackup(save)
		etcd.UseRestore(d.restore)
		etcd.StartWorkload()
		t.Log(failureOf(func() {
			doAll(etcd, d.steps)
			etcd.Finish()
		}))
		return etcd.Report()
	case "command":
		spec.Scenario = "steps:\n- " + strings.ReplaceAll(d.steps, "; ", "\n- ") + "\n"
		spec.RestoreCommand = script(t, command)
	default:
		spec.Members = drill.DefaultSpec().Members // the disaster decides
		spec.Disaster = d.disaster
		spec.Runbook = script(t, fmt.Sprintf(runbookScript, command))
	}
	spec.BackupCommand = script(t, saveScript)
	return drilltest.Run(logging{t}, spec)
}

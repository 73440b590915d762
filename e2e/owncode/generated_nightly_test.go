package owncode_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// defect is a mistake that leaves a healthy cluster. Its code runs as a Go function or, in a copy of this binary, as a command.
type defect struct {
	name     string
	restore  func(context.Context, request) error
	steps    string
	disaster string // for a runbook; empty if the mistake does not apply to one
	kind     verdict.Kind
	// endsScenario is set if the restored files differ from the old cluster's, so that no member starts on them.
	endsScenario bool
}

func defects() []defect {
	const sameTwice = "backup: a; restore: a; writes: 20; restore: a"
	return []defect{
		{
			name: "skipped hash check", restore: restoreUnchecked,
			steps: "backup: a; restore-corrupt: a; restore: a", kind: verdict.AcceptsCorrupt,
		},
		{
			name: "repeated token", restore: restoreChanged(func(r *request) { r.Token = "restored" }),
			steps: restoreTwice, disaster: "second-restore", kind: verdict.StaleID,
		},
		{
			name: "fixed bump", restore: restoreChanged(func(r *request) { r.Bump = 1_000_000 }),
			steps: sameTwice, disaster: "second-restore", kind: verdict.Rewound,
		},
		{
			name: "no leases", restore: restoreAndEdit(emptyBucket("lease")),
			steps: restoreOnce, disaster: "all-wiped", kind: verdict.LostLeases, endsScenario: true,
		},
		{
			name: "write only in the WAL", restore: restoreWithUnflushedWrite,
			steps: "writes: pause; backup: a; restore: a", disaster: "one-member", kind: verdict.Phantom, endsScenario: true,
		},
	}
}

func restoreUnchecked(_ context.Context, r request) error {
	unchecked := filepath.Join(must(os.MkdirTemp(filepath.Dir(r.DataDir), "")), "db") // restoreFile skips the hash check for this name
	must(0, os.Symlink(snapshotIn(r.Backup), unchecked))
	return restoreFile(unchecked, r)
}

// restoreWithUnflushedWrite leaves the directory as a crash of its temporary member would.
func restoreWithUnflushedWrite(ctx context.Context, r request) (err error) {
	final := r.DataDir
	r.DataDir += ".temporary"
	must(0, restore(ctx, r))
	restored := must(os.ReadFile(filepath.Join(r.DataDir, "member/snap/db")))
	withMember(r.DataDir, clientv3.Config{}, func(client *clientv3.Client) {
		must(client.Put(ctx, "restored", "yes"))
		err = os.CopyFS(final, os.DirFS(r.DataDir))
	})
	must(0, err)
	return os.WriteFile(filepath.Join(final, "member/snap/db"), restored, 0o600)
}

// envDefect makes this binary a restore command with the named defect.
const envDefect = "OWNCODE_DEFECT"

func restoreAsCommand(name string) {
	all := defects()
	must(0, all[slices.IndexFunc(all, func(d defect) bool { return d.name == name })].restore(context.Background(), request{
		Backup:         os.Getenv("DRILL_STORE"),
		DataDir:        os.Getenv("DRILL_DATA_DIR"),
		Name:           os.Getenv("DRILL_NAME"),
		PeerURL:        os.Getenv("DRILL_PEER_URL"),
		InitialCluster: os.Getenv("DRILL_INITIAL_CLUSTER"),
		Token:          os.Getenv("DRILL_TOKEN"),
	}))
}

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

// logging turns an error into a log line.
type logging struct{ testing.TB }

func (l logging) Error(args ...any) { l.Log(args...) }

func TestGeneratedDefectsFailUnlessTheyAreKnown(t *testing.T) {
	etcdtest.SkipIfShort(t)
	t.Setenv("ETCD_DRILL_RUNTIME", "process")
	first, last := etcdtest.Seeds(t)
	if !etcdtest.RunsLive() {
		last = uint64(len(defects()))
	}
	for seed := first; seed <= last; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { testDefect(t, seed) })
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

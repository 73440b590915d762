package workflow_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/capability"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// omission is a part of a fault's injection that silently does nothing.
type omission struct {
	ignored action
	// want is a part of the confirmation's error.
	want string
	// waits is set if the confirmation fails only when its time is up.
	waits bool
	// during is a fault that is really in effect, and whose symptoms could be mistaken for the missing effect.
	during string
	// delay is the fault's option, if any.
	delay time.Duration
}

// omissions returns, for each fault, the ways in which its injection can do nothing.
func omissions() map[string][]omission {
	survives := omission{ignored: signaling, want: "wait for exit", waits: true}
	runs := omission{ignored: signaling, want: "check the state of", during: "isolate"}
	diskWorks := omission{ignored: misbehaving, want: "did not apply the fault"}
	diskIsSlow := omission{ignored: misbehaving, want: "did not apply the fault", during: "slow-disk"}
	intact := omission{ignored: overwriting, want: "does not contain the injected corruption"}
	tooFast := omission{ignored: timing, want: "instead of 1m", delay: time.Minute}
	connected := omission{ignored: resetting, want: "still open", waits: true}
	return map[string][]omission{
		"kill":          {survives},
		"roll":          {survives},
		"stop":          {survives},
		"crash-loop":    {survives, {ignored: restarting, want: "was not restarted"}},
		"pause":         {runs},
		"lag":           {runs},
		"isolate":       {{ignored: signaling, want: "still connected", during: "pause"}},
		"partition":     {{ignored: filtering, want: "can still reach"}, {ignored: filtering, want: "dropped no packet", during: "isolate"}},
		"lossy-network": {{ignored: filtering, want: "a dropped packet", waits: true}},
		"slow-network":  {{ignored: delaying, want: "a delayed packet", waits: true}, tooFast},
		"expire-cert":   {{ignored: expiring, want: "an expired certificate", waits: true}, connected},
		"hang-disk":     {{ignored: misbehaving, want: "did not apply the fault", during: "partition"}},
		"slow-disk":     {diskWorks, {ignored: timing, want: "wait for a", waits: true, delay: time.Minute}},
		"full-disk":     {diskIsSlow},
		"fail-disk":     {diskIsSlow},
		"lose-power":    {survives, diskWorks},
		"tear-log":      {survives, {ignored: overwriting, want: "does not contain the torn record"}},
		"lose-node":     {{ignored: losing, want: "is still running"}},
		"wipe":          {survives, {ignored: deleting, want: "still exists"}},
		"unlink":        {{ignored: deleting, want: "still exists"}},
		"damage":        {survives, intact},
		"damage-log":    {survives, intact},
		"damage-values": {survives, intact},
	}
}

func TestEveryFaultHasAnOmission(t *testing.T) {
	for _, name := range faults.Names() {
		if len(omissions()[name]) == 0 {
			t.Errorf("add %s to omissions, to show that its confirmation can fail", name)
		}
	}
}

// The faults share a cluster, because none of them destroys anything.
func TestFaultWithoutEffectIsNotConfirmed(t *testing.T) {
	etcdtest.SkipIfShort(t)
	t.Parallel()
	runtime, opts := ignoringOptions(t)
	noDisks := runtest.Must(runtime.Abilities(t.Context()))(t).FaultyDisks
	s := runtest.SmallSpec()
	s.Members = 3
	s.TLS = true
	s.Fault = "partition,slow-network,kill"
	if noDisks == nil {
		s.Fault = "slow-disk," + s.Fault
	}
	cluster := startFilled(t, s, opts)
	for _, name := range slices.Sorted(maps.Keys(omissions())) {
		for _, o := range omissions()[name] {
			t.Run(strings.TrimSpace(fmt.Sprint(name, " without ", o.ignored, " ", o.during)), func(t *testing.T) {
				injury := injuryNamed(t, name)
				if o.delay > 0 {
					injury = runtest.Must(faults.WithDelay(faults.New(injury, faults.All), o.delay))(t).Injury()
				}
				if injury.Traits().FaultyDisks && noDisks != nil {
					t.Skip(noDisks)
				}
				o.check(t, runtime, cluster, injury)
			})
		}
	}
}

// check injects a fault with the omission into the first member, and then repairs that member.
func (o omission) check(t *testing.T, runtime *ignoringRuntime, cluster *harness.Cluster, injury faults.Injury) {
	ctx := t.Context()
	members := cluster.Members()
	v := faults.Victim{Member: members[0], Victims: members[:1], Spared: members[1:], Random: rand.New(rand.NewPCG(1, 0))}
	defer repair(t, cluster, v.Member)
	if o.during != "" {
		earlier := injuryNamed(t, o.during)
		requireNoError(t, earlier.Hit(ctx, v))
		requireNoError(t, earlier.Took(ctx, v))
		defer func() { requireNoError(t, earlier.Heal(t.Context(), v)) }()
	}
	runtime.skipped.Store(0)
	runtime.ignored.Store(&o.ignored)
	defer runtime.ignored.Store(nil)
	requireNoError(t, injury.Hit(ctx, v))
	if o.delay > 0 { // the shorter delay must have an effect
		requireNoError(t, collect.Tick(ctx, v.Member, 2, 0))
	}
	if o.waits {
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		go runtime.cancelAfterSkip(ctx, cancel)
	}
	err := injury.Took(ctx, v)
	if skipped := runtime.skipped.Load(); skipped == 0 || err == nil || !strings.Contains(err.Error(), o.want) {
		t.Errorf("got %v after %d ignored calls, want an error that contains %q", err, skipped, o.want)
	}
}

// repair undoes the parts of a fault that were not ignored.
func repair(t *testing.T, cluster *harness.Cluster, m *harness.Member) {
	_ = m.Disk().(capability.Misbehaving).Behave(t.Context(), faultydisk.Works) // fails if the machine has no faulty disks
	if _, err := m.Endpoint(t.Context()); err != nil {
		requireNoError(t, m.Start(t.Context()))
	}
	requireNoError(t, m.RenewCertificate(t.Context()))
	requireNoError(t, m.Delay(t.Context(), 0, 0))
	requireNoError(t, cluster.AwaitReady(t.Context(), time.Minute))
}

func TestFaultWithoutEffectHasNoVerdict(t *testing.T) {
	etcdtest.SkipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct {
		fault, scenario string
		ignored         action
		want            string
	}{
		"flags":                {fault: "lose-power", ignored: misbehaving, want: "did not apply the fault"},
		"step":                 {scenario: "steps: [lose-power: all, heal: all]", ignored: misbehaving, want: "did not apply the fault"},
		"step for a partition": {scenario: "steps: [partition: m1, heal: all]", ignored: filtering, want: "can still reach"},
		"flags for a repair":   {fault: "tear-log", ignored: repairing, want: "no repair was observed"},
		"step for a repair":    {scenario: "steps: [tear-log: all, heal: all]", ignored: repairing, want: "no repair was observed"},
	} {
		t.Run(name, func(t *testing.T) {
			runtime, opts := ignoringOptions(t)
			s := runtest.SmallSpec()
			s.Fault = cmp.Or(c.fault, s.Fault)
			s.Scenario = c.scenario
			if c.scenario == "" {
				s.Route = recovery.RouteRestart
			} else {
				s.Lose = faults.Quorum // the default
			}
			if c.ignored == filtering {
				s.Members = 3
			}
			if c.ignored == misbehaving {
				runtest.RequireFaultyDisks(t.Context(), t, opts)
			}
			runtime.ignored.Store(&c.ignored)
			out, err := workflow.Rehearse(t.Context(), s, opts)
			if out.Result() != report.NoVerdict || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %s and the error %v, want no verdict and an error that contains %q", out.Result(), err, c.want)
			}
		})
	}
}

// ignoringOptions returns options with a runtime that does not ignore anything yet.
func ignoringOptions(t *testing.T) (*ignoringRuntime, phase.Options) {
	opts := runtest.Options(t)
	runtime := &ignoringRuntime{Runtime: opts.Runtime}
	opts.Runtime = runtime
	opts.Verify = nil
	return runtime, opts
}

// startFilled returns an idle cluster whose first member has enough data on its disk to corrupt.
func startFilled(t *testing.T, s spec.Spec, opts phase.Options) *harness.Cluster {
	d := runtest.Must(phase.Open(t.Context(), s, opts))(t)
	t.Cleanup(func() { _ = d.Close(t.Context()) })
	cluster := runtest.Must(d.Start(t.Context()))(t)
	client := runtest.Must(cluster.Members()[0].Dial(t.Context(), harness.Patient))(t)
	defer client.Close() //nolint:errcheck // the requests have completed by then
	for i := range 20 {
		runtest.Must(client.Put(t.Context(), fmt.Sprint("key", i), strings.Repeat("v", 1024)))(t)
	}
	runtest.Must(client.Defragment(t.Context(), client.Endpoints()[0]))(t) // flushes the database
	return cluster
}

func injuryNamed(t *testing.T, name string) faults.Injury {
	if name == "unlink" {
		return faults.Unlink(faults.All).Injury()
	}
	return runtest.Must(faults.Parse(name, faults.All))(t).Injury()
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

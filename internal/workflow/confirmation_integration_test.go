//go:build integration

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
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/faultydisk"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/capability"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The faults share a cluster, because none of them destroys anything.
func TestFaultWithoutEffectIsNotConfirmed(t *testing.T) {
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
					needs.Missing(t, "faulty disks: "+noDisks.Error())
				}
				o.check(t, runtime, cluster, injury)
			})
		}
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
	t.Parallel()
	testIneffectiveFaults(t, map[string]ineffectiveFault{
		"flags": {fault: "lose-power", ignored: misbehaving, want: "did not apply the fault"},
		"step":  {scenario: "steps: [lose-power: all, heal: all]", ignored: misbehaving, want: "did not apply the fault"},
	})
}

// ineffectiveFault is a run, given as a fault or as a scenario, in which the runtime ignores one kind of action.
type ineffectiveFault struct {
	fault, scenario string
	ignored         action
	want            string // a part of the run's error
}

func testIneffectiveFaults(t *testing.T, cases map[string]ineffectiveFault) {
	for name, c := range cases {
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

// Package runtimetest is the conformance suite that every harness.Runtime must pass. It runs real etcd through the runtime
// and knows nothing about how the runtime does it. It has what the scenarios do not show: they lose, restore and secure clusters on every
// runtime, too. Only tests import it.
//
// What is released here stays, but nothing new is promised: programs of others use the public packages.
package runtimetest

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
)

// patience ends a wait that hangs.
const patience = 10 * time.Minute

// Suite is a set of checks for one kind of runtime.
type Suite struct {
	// Open returns the runtime to check, and closes it with the test. It is called once; all checks share the runtime.
	Open func(t *testing.T) harness.Runtime
	// Other is a version of etcd beside the runtime's default; its checks are skipped if it is empty, because making an etcd
	// available can take minutes.
	Other string
}

// Run runs the whole suite against the runtime that open returns.
func Run(t *testing.T, open func(t *testing.T) harness.Runtime) { Suite{Open: open}.Run(t) }

// Run runs all groups of checks, in parallel.
func (s Suite) Run(t *testing.T) {
	rt := s.Open(t)
	groups := map[string]func(*testing.T, harness.Runtime){
		"prepares":  prepares,
		"names":     names,
		"node":      nodeLife,
		"frozen":    silent(harness.Freeze, harness.Thaw, func(a harness.Abilities) error { return a.Freeze }),
		"broken":    broken,
		"disk":      disk,
		"put":       put,
		"hanging":   hanging,
		"unlink":    unlink,
		"files":     files,
		"close":     closes,
		"sweep":     sweeps,
		"keep data": keeps,
	}
	for name, check := range groups {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check(t, rt)
		})
	}
	if s.Other != "" {
		t.Run("version", func(t *testing.T) {
			t.Parallel()
			versions(t, rt, s.Other)
		})
	}
	clusters(t, rt)
}

// RunClusters runs only the part that starts clusters, which is what differs between ways to reach a member.
func (s Suite) RunClusters(t *testing.T) { clusters(t, s.Open(t)) }

func clusters(t *testing.T, rt harness.Runtime) {
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		clusterLife(t, rt)
	})
	t.Run("isolated", func(t *testing.T) {
		t.Parallel()
		silent(harness.Isolate, harness.Rejoin, func(a harness.Abilities) error { return a.Isolate })(t, rt)
	})
}

func prepares(t *testing.T, rt harness.Runtime) {
	ctx := t.Context()
	if rt.Name() == "" {
		t.Error("the runtime has no name")
	}
	prepared := make([]harness.Prepared, 3)
	var work errgroup.Group
	for i := range prepared {
		work.Go(func() (err error) {
			prepared[i], err = rt.Prepare(ctx, "")
			return err
		})
	}
	must(t, work.Wait())
	for _, one := range prepared {
		if one.Version == "" || one.Version != prepared[0].Version || one.Origin == "" || one.Engine == "" {
			t.Errorf("Prepare found %+v, and at the same time %+v", one, prepared[0])
		}
	}
	abilities, err := rt.Abilities(ctx)
	must(t, err)
	for _, reason := range []error{abilities.Freeze, abilities.Isolate} {
		if reason != nil && !errors.Is(reason, harness.ErrUnsupported) {
			t.Errorf("the reason not to do something does not wrap ErrUnsupported: %v", reason)
		}
	}
}

// bench is one run with its site, both closed with the test.
type bench struct {
	t    *testing.T
	ctx  context.Context
	run  *harness.Run
	site harness.Site
}

func newBench(t *testing.T, rt harness.Runtime) *bench {
	t.Helper()
	b := &bench{t: t, ctx: t.Context()}
	var err error
	b.run, err = harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "work")})
	must(t, err)
	t.Cleanup(func() { must(t, b.run.Close(false)) })
	b.site, err = rt.Open(b.ctx, b.run)
	must(t, err)
	t.Cleanup(func() { must(t, b.site.Close(context.Background(), false)) })
	return b
}

func (b *bench) disk(name string) harness.Disk {
	b.t.Helper()
	disk, err := b.site.NewDisk(b.ctx, name)
	must(b.t, err)
	return disk
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func refused(t *testing.T, what string, err error) {
	t.Helper()
	if err == nil {
		t.Errorf("%s was not refused", what)
	}
}

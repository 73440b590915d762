//go:build integration

package process_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

func TestDelayEndsWhenTheMemberRestarts(t *testing.T) {
	ctx := t.Context()
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "work"), SlowNetwork: true})
	check(t, err)
	defer func() { check(t, run.Close(false)) }()
	site, err := open(t).Open(ctx, run)
	check(t, err)
	defer func() { check(t, site.Close(ctx, false)) }()
	layout, err := harness.NewLayout(site, 2, identity.FreshToken())
	check(t, err)
	cluster, err := harness.Prepare(ctx, site, harness.ClusterSpec{Layout: layout})
	check(t, err)
	for _, m := range cluster.Members() {
		check(t, m.Start(ctx))
	}
	m := cluster.Members()[0]
	check(t, m.AwaitReady(ctx, cluster.ID(), time.Minute))

	check(t, m.Delay(ctx, time.Millisecond, 2*time.Millisecond))
	_, err = m.Kill(ctx)
	check(t, err)
	check(t, m.Start(ctx))
	check(t, m.AwaitReady(ctx, cluster.ID(), time.Minute))
	if delayed, err := m.Delayed(ctx); err != nil || delayed != 0 {
		t.Errorf("Delayed() after the restart = %d, %v, want 0", delayed, err)
	}
}

package runtimetest

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

// testNames checks that names are validated and unique, and that a member's Place is stable.
func testNames(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	other := newFixture(t, rt)
	place, err := f.site.Place("m1")
	must(t, err)
	again, err := f.site.Place("m1")
	must(t, err)
	second, err := f.site.Place("m2")
	must(t, err)
	if place != again {
		t.Errorf("Place of m1 changed from %+v to %+v", place, again)
	}
	if place.PeerURL == second.PeerURL || place.ClientURL == second.ClientURL {
		t.Errorf("m1 and m2 share addresses: %+v and %+v", place, second)
	}
	_, err = f.site.Place("../m1")
	wantError(t, "using a path as a member name", err)

	disk := f.disk("d1")
	_, err = f.site.NewDisk(f.ctx, "d1")
	wantError(t, "creating a disk with a duplicate name", err)
	_, err = f.site.NewDisk(f.ctx, "../d2")
	wantError(t, "using a path as a disk name", err)
	_, err = f.site.NewNode(f.ctx, harness.NodeSpec{Name: "n1", Disk: disk})
	must(t, err)
	_, err = f.site.NewNode(f.ctx, harness.NodeSpec{Name: "n1", Disk: disk})
	if err == nil || !strings.Contains(err.Error(), "n1") {
		t.Errorf("duplicate node name: got %v, want an error that includes the name", err)
	}
	_, err = f.site.NewNode(f.ctx, harness.NodeSpec{Name: "n2", Disk: other.disk("d1")})
	wantError(t, "creating a node on another site's disk", err)
}

// testClose checks that Close removes all resources and is idempotent.
func testClose(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.single()
	canceled, cancel := context.WithCancel(f.ctx)
	cancel()
	must(t, f.site.Close(canceled, false)) // as after an interrupt
	must(t, f.site.Close(f.ctx, false))
	removed, err := rt.Sweep(f.ctx, f.run.ID())
	must(t, err)
	if removed != 0 {
		t.Errorf("Sweep removed %d resources after Close, want 0", removed)
	}
	_, err = m.Endpoint(f.ctx)
	wantError(t, "getting a node's address on a closed site", err)
	_, err = f.site.NewDisk(f.ctx, "late")
	wantError(t, "creating a disk on a closed site", err)
	wantError(t, "starting a node of a closed site", m.Start(f.ctx))
}

// testKeepData checks that Close stops the nodes even if it keeps the disks, and that a later Close can remove the disks.
func testKeepData(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.single()
	must(t, f.site.Close(f.ctx, true))
	_, err := m.Endpoint(f.ctx)
	wantError(t, "getting a node's address on a closed site", err)
	must(t, f.site.Close(f.ctx, false))
	if err := m.Disk().Fetch(f.ctx, backendPath, &bytes.Buffer{}); err == nil {
		t.Error("Fetch succeeded after the site was closed without keeping its disks, want an error")
	}
}

// testSweep checks that Sweep removes the resources of one run and no other.
func testSweep(t *testing.T, rt harness.Runtime) {
	dead := newFixture(t, rt)
	alive := newFixture(t, rt)
	swept := dead.single()
	survivor := alive.single()
	survivor.put("still", "here")
	removed, err := rt.Sweep(dead.ctx, dead.run.ID())
	must(t, err)
	if removed == 0 {
		t.Error("Sweep removed 0 resources of a run with a running node, want at least 1")
	}
	if _, err := swept.Endpoint(dead.ctx); err == nil {
		t.Error("a node is still running after Sweep")
	}
	removed, err = rt.Sweep(dead.ctx, dead.run.ID())
	must(t, err)
	if removed != 0 {
		t.Errorf("a second Sweep removed %d resources, want 0", removed)
	}
	survivor.checkValue("still", "here")
	_, err = rt.Sweep(dead.ctx, "")
	wantError(t, "sweeping a run without an ID", err)
}

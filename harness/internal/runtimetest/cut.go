package runtimetest

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// testCut cuts a single link of a cluster that uses TLS. A link carries Raft's traffic if its two members accept writes without the third.
func testCut(t *testing.T, rt harness.Runtime) {
	f := newFixtureWith(t, rt, harness.RunConfig{Partitions: true})
	layout, err := harness.NewLayout(harness.StartOptions{TLS: true}.Places(f.site), 3, identity.FreshToken())
	must(t, err)
	security, err := harness.NewSecurity(f.run.ID())
	must(t, err)
	members := f.members(harness.ClusterSpec{Layout: layout, Security: security})
	m1, m2, m3 := members[0], members[1], members[2]
	onlyM2 := []*harness.Member{m2.Member}
	must(t, m1.cluster.Start(f.ctx))
	must(t, m1.cluster.AwaitReady(f.ctx, readyTimeout))

	must(t, m1.Cut(f.ctx, onlyM2, onlyM2))
	m1.checkReaches(true, false, true)
	m2.checkReaches(false, true, true)
	m3.checkReaches(true, true, true)
	m3.stop(harness.Kill)
	m1.checkNoQuorum("across a cut")
	if dropped, err := m1.Dropped(f.ctx); dropped == 0 && !errors.Is(err, harness.ErrUnsupported) {
		t.Errorf("got %d dropped packets, %v, want at least 1", dropped, err)
	}
	must(t, m1.Cut(f.ctx, nil, nil))
	m1.putWithQuorum("after healing")

	must(t, m1.Cut(f.ctx, onlyM2, nil))
	m2.checkNoQuorum("across a cut in one direction")
	m1.stop(harness.Kill)
	must(t, m1.Start(f.ctx))
	m1.putWithQuorum("after the rules have ended with the process")

	must(t, m1.Cut(f.ctx, onlyM2, onlyM2))
	m2.stop(harness.Kill)
	must(t, m3.Start(f.ctx))
	m1.putWithQuorum("over the other link")
}

// checkReaches checks which members of its cluster the member can connect to.
func (m *member) checkReaches(want ...bool) {
	m.t.Helper()
	got, err := m.Reaches(m.ctx, m.cluster.Members())
	must(m.t, err)
	if !slices.Equal(got, want) {
		m.t.Errorf("%s reaches %v, want %v", m.Name(), got, want)
	}
}

// checkNoQuorum checks that the member accepts no write for longer than an election takes.
func (m *member) checkNoQuorum(situation string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.ctx, 4*m.ElectionTimeout())
	defer cancel()
	_, err := m.client().Put(ctx, "blocked", situation)
	wantError(m.t, "writing "+situation, err)
}

// putWithQuorum waits until the member has a quorum, and writes a key.
func (m *member) putWithQuorum(value string) {
	m.t.Helper()
	must(m.t, m.AwaitReady(m.ctx, m.cluster.ID(), readyTimeout))
	m.put("passed", value)
}

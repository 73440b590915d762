package runtimetest

import (
	"bytes"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// fastFlags returns etcd flags that shorten elections and skip fsync, which is safe because only processes crash in these tests.
func fastFlags() []string {
	return []string{"--heartbeat-interval=50", "--election-timeout=500", "--unsafe-no-fsync"}
}

// member is one etcd under test.
type member struct {
	*fixture
	*harness.Member
	cluster *harness.Cluster
}

func (f *fixture) layout(size int) harness.Layout {
	f.t.Helper()
	layout, err := harness.NewLayout(f.site, size, identity.FreshToken())
	must(f.t, err)
	return layout
}

// members prepares a cluster without starting it.
func (f *fixture) members(spec harness.ClusterSpec) (members []*member) {
	f.t.Helper()
	spec.Args = append(fastFlags(), spec.Args...)
	cluster, err := harness.Prepare(f.ctx, f.site, spec)
	must(f.t, err)
	for _, m := range cluster.Members() {
		members = append(members, &member{fixture: f, Member: m, cluster: cluster})
	}
	return members
}

// single starts a single-member cluster.
func (f *fixture) single() *member {
	f.t.Helper()
	m := f.members(harness.ClusterSpec{Layout: f.layout(1)})[0]
	m.startAndWait()
	return m
}

// startAndWait starts the member and waits until its whole cluster is ready.
func (m *member) startAndWait() {
	m.t.Helper()
	must(m.t, m.Start(m.ctx))
	must(m.t, m.cluster.AwaitReady(m.ctx, readyTimeout))
}

// startOn starts a new node for the member of a single-member cluster, on a disk with a copy of its data.
func (m *member) startOn(disk harness.Disk) *member {
	m.t.Helper()
	second := m.members(harness.ClusterSpec{
		Layout:     m.cluster.Layout(),
		Generation: 2,
		Disks:      map[string]harness.Disk{m.Name(): disk},
	})[0]
	second.startAndWait()
	return second
}

// client returns a client for the running member that retries during elections.
func (m *member) client() *clientv3.Client {
	m.t.Helper()
	client, err := m.Dial(m.ctx, harness.Patient)
	must(m.t, err)
	m.t.Cleanup(func() { must(m.t, client.Close()) })
	return client
}

func (m *member) put(key, value string) {
	m.t.Helper()
	_, err := m.client().Put(m.ctx, key, value)
	must(m.t, err)
}

// checkValue checks the key's value with a linearizable read. An empty value means that the key must not exist.
func (m *member) checkValue(key, value string) {
	m.t.Helper()
	response, err := m.client().Get(m.ctx, key)
	must(m.t, err)
	got := ""
	for _, kv := range response.Kvs {
		got = string(kv.Value)
	}
	if got != value {
		m.t.Errorf("%s: %s is %q, want %q", m.NodeName(), key, got, value)
	}
}

// stop sends the signal and waits for the process to exit.
func (m *member) stop(s harness.Signal) harness.Exit {
	m.t.Helper()
	must(m.t, m.Signal(m.ctx, s))
	exit, err := m.Wait(m.ctx)
	must(m.t, err)
	if s == harness.Kill && exit.Code == 0 {
		m.t.Errorf("%s: got exit %+v after Kill, want a non-zero code", m.NodeName(), exit)
	}
	return exit
}

// fetch returns the contents of a file that must exist on the member's disk.
func (m *member) fetch(path string) []byte {
	m.t.Helper()
	var content bytes.Buffer
	must(m.t, m.Disk().Fetch(m.ctx, path, &content))
	return content.Bytes()
}

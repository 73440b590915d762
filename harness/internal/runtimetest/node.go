package runtimetest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
)

// testClusterLifecycle starts a cluster, restarts one member and kills all members.
func testClusterLifecycle(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	members := f.members(harness.ClusterSpec{Layout: f.layout(3)})
	first := members[0]
	last := members[2]
	must(t, first.cluster.Start(f.ctx))
	must(t, first.cluster.AwaitReady(f.ctx, readyTimeout))
	first.put("before", "restart")
	last.checkValue("before", "restart")
	last.stop(harness.Terminate)
	last.startAndWait()
	last.checkValue("before", "restart")
	last.put("after", "restart")
	first.checkValue("after", "restart")
	for _, m := range members {
		m.stop(harness.Kill)
	}
}

// testNodeLifecycle checks one node across several starts.
func testNodeLifecycle(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.members(harness.ClusterSpec{Layout: f.layout(1)})[0]
	_, err := m.Wait(f.ctx)
	wantError(t, "waiting for a node that was never started", err)
	_, err = m.Endpoint(f.ctx)
	wantError(t, "getting the address of a node that was never started", err)
	wantError(t, "a signal to a node that was never started", m.Signal(f.ctx, harness.Kill))
	if _, err := m.Logs(f.ctx); !errors.Is(err, harness.ErrNeverStarted) {
		t.Errorf("log of a node that was never started: got %v, want %v", err, harness.ErrNeverStarted)
	}

	must(t, m.Start(f.ctx))
	checkRunning(f, m) // immediately, before etcd is ready
	must(t, m.cluster.AwaitReady(f.ctx, readyTimeout))
	if endpoint, err := m.Endpoint(f.ctx); err != nil || endpoint.Peer == "" {
		t.Errorf("got endpoint %+v, %v, want a peer URL", endpoint, err)
	}
	value := "flushed-" + f.run.ID()
	m.put("key", value)
	before := time.Now()
	exit := m.stop(harness.Terminate)
	const maxClockSkew = time.Minute // the exit time may come from the clock of a container engine or a Kubernetes node
	if exit.OOM || exit.At.Before(before.Add(-maxClockSkew)) || exit.At.After(time.Now().Add(maxClockSkew)) {
		t.Errorf("got exit %+v, want no OOM kill and a time near %s", exit, time.Now())
	}
	if db := m.fetch(backendPath); !strings.Contains(string(db), value) {
		t.Error("the file of a terminated member lacks the last write")
	}
	if again, err := m.Wait(f.ctx); err != nil || again.Code != exit.Code || !again.At.Equal(exit.At) {
		t.Errorf("second Wait: got %+v, %v, want %+v", again, err, exit)
	}
	_, err = m.Endpoint(f.ctx)
	wantError(t, "getting the address of a stopped node", err)

	must(t, m.Start(f.ctx))
	checkRunning(f, m) // Wait must not return the previous exit
	must(t, m.cluster.AwaitReady(f.ctx, readyTimeout))
	m.checkValue("key", value)
	m.stop(harness.Kill)
	const ready = "ready to serve client requests" // server/embed/etcd.go or serve.go, in every supported version
	logs, err := m.Logs(f.ctx)
	must(t, err)
	text, err := io.ReadAll(logs)
	must(t, errors.Join(err, logs.Close()))
	if n := bytes.Count(text, []byte(ready)); n != 2 {
		t.Errorf("got %d starts in the log, want 2:\n%s", n, text)
	}
}

// checkRunning checks that the node has not exited, which it infers from Wait blocking until a short timeout.
func checkRunning(f *fixture, m *member) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, 200*time.Millisecond)
	defer cancel()
	if exit, err := m.Wait(ctx); !errors.Is(err, context.DeadlineExceeded) {
		f.t.Errorf("Wait on a running node: got %+v, %v, want context.DeadlineExceeded", exit, err)
	}
}

// testUnresponsive returns a test for a pair of signals, where suspend makes a node unresponsive and resume undoes that. The node must keep
// running while it is unresponsive, and must respond again after resume or after a kill and restart.
func testUnresponsive(suspend, resume harness.Signal, unsupported func(harness.Abilities) error) func(*testing.T, harness.Runtime) {
	return func(t *testing.T, rt harness.Runtime) {
		abilities, err := rt.Abilities(t.Context())
		must(t, err)
		f := newFixtureWith(t, rt, harness.RunConfig{Partitions: suspend == harness.Isolate})
		m := f.single()
		if reason := unsupported(abilities); reason != nil {
			if err := m.Signal(f.ctx, suspend); !errors.Is(err, harness.ErrUnsupported) {
				t.Errorf("unsupported signal: got %v, want ErrUnsupported", err)
			}
			return
		}
		m.put("silent", "no")
		connected := m.client()
		_, err = connected.Get(f.ctx, "silent")
		must(t, err)
		before, err := m.Endpoint(f.ctx)
		must(t, err)
		must(t, m.Signal(f.ctx, suspend))
		for kind, client := range map[string]*clientv3.Client{"an open": connected, "a new": m.client()} {
			ctx, cancel := context.WithTimeout(f.ctx, 500*time.Millisecond)
			_, err = client.Get(ctx, "silent", clientv3.WithSerializable())
			cancel()
			wantError(t, "reading from an unresponsive member on "+kind+" connection", err)
		}
		if during, err := m.Endpoint(f.ctx); err != nil || during != before {
			t.Errorf("got endpoint %+v, %v for an unresponsive member, want %+v", during, err, before)
		}
		checkRunning(f, m)
		must(t, m.Signal(f.ctx, resume))
		if resume == harness.Rejoin {
			must(t, m.Signal(f.ctx, resume)) // must be idempotent
		}
		m.checkValue("silent", "no")
		must(t, m.Signal(f.ctx, suspend))
		m.stop(harness.Kill)
		m.startAndWait()
		m.checkValue("silent", "no")
	}
}

// testInvalidFlag starts etcd with an unknown flag.
func testInvalidFlag(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.members(harness.ClusterSpec{Layout: f.layout(1), Args: []string{"--no-such-flag-in-etcd"}})[0]
	must(t, m.Start(f.ctx))
	exit, err := m.Wait(f.ctx)
	must(t, err)
	if exit.Code == 0 {
		t.Errorf("etcd accepted an unknown flag: %+v", exit)
	}
	if line, err := m.Said(f.ctx, "no-such-flag-in-etcd"); err != nil || line == "" {
		t.Errorf("the log does not mention the unknown flag (read error: %v)", err)
	}
}

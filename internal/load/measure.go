package load

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// standbyInterval is the time between two standby writes, which go to the members in turn.
	standbyInterval = 25 * time.Millisecond
	// standbyAfter is how long the workers must have gone without an acknowledged put before standby writes start. A throttled workload
	// makes several writes in that time.
	standbyAfter = 75 * time.Millisecond
	// leaderInterval is the time between two status requests to a member.
	leaderInterval = 100 * time.Millisecond
	// leaderPatience limits the wait for the leader of a term in which a write was acknowledged. That leader may be gone.
	leaderPatience = 3 * leaderInterval
)

// Meter makes the ledger show when the cluster accepted writes, and records who led it. Its methods are safe for concurrent use.
//
// The workers alone would overstate an outage. A follower forwards a proposal to a dead leader and then holds it until the request times
// out, so all workers can be stuck while a new leader is already accepting writes. As long as they make no progress, a Meter therefore
// sends overlapping standby writes to all members. These go through Raft as a put does, but change nothing.
type Meter struct {
	load        *Load
	connections *pool
	cancel      context.CancelFunc
	wg          sync.WaitGroup

	mu          sync.Mutex
	measured    ledger.Measurement
	highestTerm uint64 // of the recorded leaders
}

// Measure starts a Meter. The caller must stop it before calling StopWriting or Stop.
func (l *Load) Measure(ctx context.Context) *Meter {
	ctx, cancel := context.WithCancel(ctx)
	m := &Meter{load: l, connections: l.roster.newPool(l.options.Access), cancel: cancel}
	l.isMeasured.Store(true)
	m.wg.Go(func() { m.connections.runOnEach(ctx, func(_ int, c *connection) { m.followLeader(ctx, c) }) })
	m.wg.Go(func() { m.standBy(ctx) })
	m.awaitLeader(ctx, Patience) // without the first leader, the first election would not count
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measured.From = time.Now().UTC()
	return m
}

// NoteDisruption records that a fault, whose injection began at the given time, is now in effect.
func (m *Meter) NoteDisruption(began time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measured.Disruptions = append(m.measured.Disruptions, ledger.Period{From: began.UTC(), To: time.Now().UTC()})
}

// AwaitAvailable waits until the cluster has acknowledged a put that was sent after the call, and reports whether it has. It gives up after
// the timeout, and immediately if the writers are paused.
func (m *Meter) AwaitAvailable(ctx context.Context, timeout time.Duration) bool {
	since := m.load.clock()
	condition := await.Condition{Name: "an acknowledged write", Interval: 5 * time.Millisecond, Timeout: timeout}
	_ = await.Until(ctx, condition, func(context.Context) error { // after a timeout, the ledger shows the gap
		if !m.load.hasServedSince(since) && !m.load.pace.isPaused() {
			return fmt.Errorf("%d acknowledged so far", m.load.acknowledged.Load())
		}
		return nil
	})
	return m.load.hasServedSince(since)
}

// Stop ends the measurement and returns it. Call it once.
func (m *Meter) Stop(ctx context.Context) ledger.Measurement {
	m.awaitLeader(ctx, leaderPatience)
	end := time.Now().UTC()
	m.cancel()
	m.wg.Wait()
	m.connections.close()
	return m.until(end)
}

// SoFar returns the measurement up to now, and flushes the ledger so that it has the writes of that time.
func (m *Meter) SoFar(ctx context.Context) ledger.Measurement {
	m.awaitLeader(ctx, leaderPatience)
	end := time.Now().UTC()
	if err := m.load.options.Ledger.Flush(); err != nil {
		m.load.fail(fmt.Errorf("flush ledger: %w", err))
	}
	return m.until(end)
}

func (m *Meter) until(end time.Time) ledger.Measurement {
	m.mu.Lock()
	defer m.mu.Unlock()
	measured := m.measured
	measured.Leaders = slices.Clone(measured.Leaders)
	measured.To = end
	measured.Excluded = m.load.pace.pausesUntil(end)
	return measured
}

// standBy sends standby writes while the workers make no progress, until ctx is done.
func (m *Meter) standBy(ctx context.Context) {
	l := m.load
	// One write is in flight per writer, so there are enough writers to span a request's timeout. Each is created when it is first needed.
	idle := make(chan *worker, (l.options.RequestTimeout+Patience)/standbyInterval+1)
	created := 0
	ticker := time.NewTicker(standbyInterval)
	defer ticker.Stop()
	for turn := 0; ; turn++ {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if l.pace.isPaused() || time.Duration(l.clock()-l.latestProgress.Load()) < standbyAfter {
			continue
		}
		if len(idle) == 0 && created < cap(idle) {
			idle <- newWorker(l, l.newWorkerNumber(), m.connections)
			created++
		}
		if len(idle) == 0 {
			continue
		}
		w := <-idle
		w.current = m.connections.at(turn)
		m.wg.Go(func() {
			w.writeStandby(ctx)
			idle <- w
		})
	}
}

// writeStandby sends one standby write to the worker's current member, if that is reachable.
func (w *worker) writeStandby(ctx context.Context) {
	c := w.current
	client, err := c.readyClient(ctx, w.load.options.RequestTimeout)
	if err != nil || !w.load.pace.begin(ctx, time.Time{}) {
		return
	}
	w.generator.seq++
	key := fmt.Sprintf("%sw%02d", ledger.StandbyPrefix, w.index)
	put := edit{key: key, value: ledger.ValuePrefix(w.index, w.generator.seq)}
	entry := w.write(ctx, client, operation{seq: w.generator.seq, kind: ledger.OpTxn, edits: []edit{put}, guards: []guard{alwaysFalse(key)}})
	w.load.pace.end()
	if err := w.load.record(entry); err != nil {
		w.load.fail(err)
	}
	if entry.Outcome != ledger.Acknowledged {
		c.invalidate()
	}
}

// followLeader asks a member whether it leads, until ctx is done. A status request commits no entry.
func (m *Meter) followLeader(ctx context.Context, c *connection) {
	timeout := m.load.options.RequestTimeout
	previous := unknownRole
	for ; ctx.Err() == nil; await.Sleep(ctx, leaderInterval) {
		client, err := c.readyClient(ctx, timeout)
		if err != nil {
			previous = unknownRole
			continue
		}
		requestCtx, cancel := context.WithTimeout(ctx, timeout)
		// client.Status would open a new connection each time.
		status, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(requestCtx, &pb.StatusRequest{})
		cancel()
		switch {
		case err != nil:
			c.invalidate()
			previous = unknownRole
		case status.GetLeader() != status.GetHeader().GetMemberId():
			previous = follower
		default:
			previous = m.recordLeader(c.target.Name(), status.GetRaftTerm(), previous)
		}
	}
}

// role is what a member's last status response has shown.
type role int

const (
	unknownRole    role = iota
	follower            // or a candidate
	recordedLeader      // it has kept claiming to lead since its election was recorded
)

// recordLeader notes that a member claims to lead, and returns its role. It ignores the claim of a deposed leader.
//
// A member reports the term of the last entry that it has applied (server/etcdserver/server.go, apply). A new leader's term is thus an
// earlier one at first, and stays so if the leader commits nothing.
func (m *Meter) recordLeader(member string, term uint64, previous role) role {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now().UTC()
	leaders := m.measured.Leaders
	last := len(leaders) - 1
	isNewTerm := term > m.highestTerm
	lacksTerm := last >= 0 && member == leaders[last].Member && leaders[last].Term == 0
	switch {
	case previous == recordedLeader && member == leaders[last].Member:
	case previous == unknownRole && lacksTerm:
	case last < 0 || isNewTerm || previous == follower:
		m.measured.Leaders = append(leaders, ledger.Leadership{Member: member, From: now})
		last++
		previous = recordedLeader
	case term != leaders[last].Term || member != leaders[last].Member:
		return previous
	}
	m.measured.Leaders[last].To = now
	if isNewTerm {
		m.measured.Leaders[last].Term = term
		m.highestTerm = term
	}
	return previous
}

// awaitLeader waits until the leader of the latest term in which a write was acknowledged is known.
func (m *Meter) awaitLeader(ctx context.Context, timeout time.Duration) {
	condition := await.Condition{Name: "the leader", Interval: 2 * time.Millisecond, Timeout: timeout}
	_ = await.Until(ctx, condition, func(context.Context) error { // the measurement then lacks that leader
		m.mu.Lock()
		defer m.mu.Unlock()
		term := uint64(m.load.latestTerm.Load())
		if len(m.measured.Leaders) == 0 || m.highestTerm < term {
			return fmt.Errorf("no member claims term %d", term)
		}
		return nil
	})
}

// clock returns the nanoseconds since the workload started.
func (l *Load) clock() int64 { return int64(time.Since(l.startedAt)) }

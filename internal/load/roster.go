package load

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

// roster lists the members that clients use. It can grow while they run. Its methods are safe for concurrent use.
type roster struct {
	mu      sync.Mutex
	members []*member
	grown   chan struct{} // closed and replaced when a member is added
}

func newRoster(targets []Target) *roster {
	r := &roster{grown: make(chan struct{})}
	r.add(targets)
	return r
}

// add appends the targets whose names are new.
func (r *roster) add(targets []Target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, target := range targets {
		if !slices.ContainsFunc(r.members, func(m *member) bool { return m.Name() == target.Name() }) {
			r.members = append(r.members, &member{Target: target})
			close(r.grown)
			r.grown = make(chan struct{})
		}
	}
}

// list returns the members so far.
func (r *roster) list() []*member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.members
}

// nextGrowth returns a channel that is closed when the next member is added.
func (r *roster) nextGrowth() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.grown
}

// member caches a target's endpoint for all connections to it, because each lookup puts load on the container engine.
type member struct {
	Target
	latestServedCall atomic.Int64 // by Load.clock, when the most recent of the workers' acknowledged puts was sent

	mu        sync.Mutex
	endpoint  harness.Endpoint
	err       error
	fetchedAt time.Time
}

// Endpoint returns the member's endpoint, which may be stale by up to reconnectInterval.
func (m *member) Endpoint(ctx context.Context) (harness.Endpoint, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.fetchedAt) >= reconnectInterval {
		m.endpoint, m.err = m.Target.Endpoint(ctx)
		m.fetchedAt = time.Now()
	}
	return m.endpoint, m.err
}

// pool has one lazily opened connection to each member of a roster. Its methods are safe for concurrent use.
type pool struct {
	roster *roster
	access harness.Access

	mu          sync.Mutex
	connections []*connection
}

func (r *roster) newPool(access harness.Access) *pool { return &pool{roster: r, access: access} }

// all returns the connections in the roster's order.
func (p *pool) all() []*connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.roster.list()[len(p.connections):] {
		p.connections = append(p.connections, &connection{target: m, access: p.access})
	}
	return p.connections
}

// at returns the connection for a turn, so that consecutive turns go to each member.
func (p *pool) at(turn int) *connection {
	connections := p.all()
	return connections[turn%len(connections)]
}

// runOnEach runs a client for each connection, including those to members that are added later. It returns when ctx is done and the
// clients have returned.
func (p *pool) runOnEach(ctx context.Context, client func(index int, c *connection)) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for started := 0; ; {
		grown := p.roster.nextGrowth()
		for _, c := range p.all()[started:] {
			index := started
			wg.Go(func() { client(index, c) })
			started++
		}
		select {
		case <-ctx.Done():
			return
		case <-grown:
		}
	}
}

// close closes the connections, which must no longer be in use.
func (p *pool) close() {
	for _, c := range p.all() {
		c.close()
	}
}

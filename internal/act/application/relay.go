package application

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
	"github.com/etcd-drill/etcd-drill/internal/testcluster/presence"
)

// Relay gives each member a client URL on loopback that outlives restarts and restores, and can keep the application's requests from the
// cluster while it is verified.
//
// A URL behaves like the member's own port, whatever the fault: it accepts connections while the member's process listens, ignores them
// while the member is unreachable, and refuses them otherwise.
type Relay struct {
	scheme string
	urls   map[string]string
	ctx    context.Context //nolint:containedctx // Close cancels it to end the waits for the members' exits
	cancel context.CancelFunc
	waits  sync.WaitGroup

	mu        sync.Mutex
	entrances map[string]*entrance // by member name; nil unless the relay is open
	processes map[string]*process  // the most recently started ones, by member name
	held      bool                 // from Hold until Admit
	changed   chan struct{}        // closed and replaced by update
	err       error
}

// entrance is the port behind one of a Relay's URLs.
type entrance struct {
	port  *tcpproxy.Port
	proxy *tcpproxy.Proxy

	// Relay.mu guards the fields below.
	member       string
	former       []string // the members that have handed it over
	disconnected bool
	connections  map[*connection]struct{}
}

// process is one start of a member.
type process struct {
	presence.Process                 // guarded by Relay.mu
	member           *harness.Member // nil if the URL is pinned
	pinnedURL        string
}

// StartRelay reserves a URL for each of the named members. It holds all requests until the first call to Admit.
func StartRelay(ctx context.Context, names []string, useTLS bool) (*Relay, error) {
	r := &Relay{
		scheme:    "http://",
		urls:      map[string]string{},
		entrances: map[string]*entrance{},
		processes: map[string]*process{},
		held:      true,
		changed:   make(chan struct{}),
	}
	if useTLS {
		r.scheme = "https://"
	}
	r.ctx, r.cancel = context.WithCancel(context.WithoutCancel(ctx))
	if err := r.Listen(ctx, names); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// Listen gives each named member a URL unless it has one, and adds it to the map that URLs has returned.
func (r *Relay) Listen(ctx context.Context, names []string) error {
	for _, name := range names {
		if r.hasEntrance(name) {
			continue
		}
		port, err := tcpproxy.Reserve(ctx) // every member's certificate is valid for its address
		if err != nil {
			return fmt.Errorf("reserve a port for the clients of %s: %w", name, err)
		}
		r.urls[name] = r.scheme + port.Addr().String()
		e := &entrance{port: port, member: name, connections: map[*connection]struct{}{}}
		e.proxy = tcpproxy.StartRouted(port, func(ctx context.Context, client net.Conn) (tcpproxy.Gate, tcpproxy.Dial) {
			return r.route(ctx, e, client)
		})
		r.update(func() { r.entrances[name] = e })
	}
	return nil
}

func (r *Relay) hasEntrance(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.entrances[name] != nil
}

// Reclaim precedes Listen. Given the cluster's next members, it returns a URL that was handed over to its former member, unless the
// successor stays too. The successor may still be running, so it keeps its entry in URLs.
func (r *Relay) Reclaim(members []string) {
	r.update(func() {
		for _, holder := range slices.Sorted(maps.Keys(r.entrances)) {
			e := r.entrances[holder]
			i := slices.IndexFunc(members, func(name string) bool { return r.entrances[name] == nil && slices.Contains(e.former, name) })
			if i >= 0 && !slices.Contains(members, holder) {
				r.urls[members[i]] = r.urls[holder]
				r.reassign(e, members[i])
			}
		}
	})
}

// reassign makes an entrance lead to a different member. The caller must hold r.mu.
func (r *Relay) reassign(e *entrance, member string) {
	delete(r.entrances, e.member)
	e.former = append(e.former, e.member)
	e.member = member
	r.entrances[member] = e
}

// Share lets a successor advertise the URL of the member that it will replace, unless it has already taken that over.
func (r *Relay) Share(old, successor string) {
	if r.urls[successor] == "" {
		r.urls[successor] = r.urls[old]
	}
}

// HandOver makes a member's URL lead to its successor from now on. The successor also inherits the effect of Disconnect.
func (r *Relay) HandOver(old, successor string) {
	r.Share(old, successor)
	delete(r.urls, old)
	r.update(func() { r.reassign(r.entrances[old], successor) })
}

// Follow makes the URLs lead to a cluster's members as soon as these run. It does not end a Hold.
func (r *Relay) Follow(cluster *harness.Cluster) {
	for _, m := range cluster.Members() {
		presence.Of(m).Follow(func(state presence.Process) { r.update(func() { r.record(m, state) }) })
	}
}

// record notes the state of a member's process. The caller must hold r.mu.
func (r *Relay) record(m *harness.Member, state presence.Process) {
	known := r.processes[m.Name()]
	if known != nil && known.member == m && known.Start == state.Start {
		known.Process = state
		return
	}
	if !state.Listens() { // the member has not started yet, or has been replaced
		return
	}
	if known != nil {
		known.Exited = true
	}
	r.processes[m.Name()] = &process{Process: state, member: m}
	r.waits.Go(func() { _, _ = m.Wait(r.ctx) }) // Wait reports an exit to Follow, even if nobody has caused it
}

// Pin is like Admit for members that keep running at the given client URLs. The relay then no longer depends on the runtime, whose failure
// would look like etcd's to the client.
func (r *Relay) Pin(clientURLs map[string]string) {
	r.update(func() {
		clear(r.processes)
		for name, clientURL := range clientURLs {
			r.processes[name] = &process{Start: 1, pinnedURL: clientURL}
		}
		r.held = false
	})
}

// URLs returns the client URLs by member name. The members must advertise them, or clients that discover members would bypass the relay.
func (r *Relay) URLs() map[string]string { return r.urls }

// Hold delays all requests until Admit. The URL of a running member still accepts connections, as a starting etcd does.
func (r *Relay) Hold() { r.update(func() { r.held = true }) }

// Admit follows the given cluster, and forwards the delayed and all later requests.
func (r *Relay) Admit(cluster *harness.Cluster) {
	r.Follow(cluster)
	r.update(func() { r.held = false })
}

// Disconnect cuts the clients off from the named members, instead of from those of the previous call. It delays all traffic, including
// watch events and the end of a connection, and ignores connection attempts. Admit does not end that.
func (r *Relay) Disconnect(names []string) {
	r.update(func() {
		for name, e := range r.entrances {
			e.disconnected = slices.Contains(names, name)
		}
	})
}

// update makes a change, and applies it to the ports and the connections. It does nothing unless the relay is open.
func (r *Relay) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entrances == nil {
		return
	}
	change()
	for name, e := range r.entrances {
		mode := tcpproxy.Refuse
		if p := r.processOf(e); e.disconnected || p.Unreachable() {
			mode = tcpproxy.Ignore
		} else if p.Listens() {
			mode = tcpproxy.Accept
		}
		if err := e.port.SetMode(r.ctx, mode); err != nil {
			r.err = cmp.Or(r.err, fmt.Errorf("listen for the clients of %s: %w", name, err))
		}
		for c := range e.connections {
			c.update()
		}
	}
	close(r.changed)
	r.changed = make(chan struct{})
}

// processOf returns the process to which an entrance leads, which may not have started. The caller must hold r.mu.
func (r *Relay) processOf(e *entrance) *process { return cmp.Or(r.processes[e.member], &process{}) }

// Err returns an error if a URL has ever failed to accept connections for a running member.
func (r *Relay) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Close frees the ports and closes all connections.
func (r *Relay) Close() (err error) {
	r.mu.Lock()
	entrances := r.entrances
	r.entrances = nil
	r.mu.Unlock()
	if entrances == nil {
		return nil
	}
	r.cancel()
	for _, e := range entrances {
		err = errors.Join(err, e.proxy.Close())
	}
	r.waits.Wait()
	return err
}

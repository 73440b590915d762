package portforward

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
)

const (
	// fallbackDelay is how long a pod may take to accept a connection before the next pod is tried as well. It is net.Dialer's default.
	fallbackDelay = 300 * time.Millisecond
	// refusalLifetime is how long a pod's refusal also answers other attempts. However many clients reconnect during an outage, the API
	// server then gets at most five requests per second for each pod.
	refusalLifetime = 200 * time.Millisecond
)

// DialContext opens a TCP connection to a Service or a pod. It looks up the name anew, and a Service's pods take turns. If no pod accepts
// the connection, the error wraps syscall.ECONNREFUSED. The connection is reset when its pod is deleted.
func (f *Forwarder) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := f.dial(ctx, address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return conn, nil
}

// KeepPods makes each Service lead to the pod that it has led to before, for as long as that pod accepts connections, as session affinity
// does. It is for callers that need one member at each URL, and must be called before the first connection.
func (f *Forwarder) KeepPods() { f.keepsPods = true }

func (f *Forwarder) dial(ctx context.Context, address string) (net.Conn, error) {
	targets, err := f.resolve(ctx, address)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	previous := f.reached[address]
	first := f.turns[address] % len(targets)
	f.turns[address]++
	f.mu.Unlock()
	if f.keepsPods && slices.Contains(targets, previous) {
		if conn, err := f.connect(ctx, previous); err == nil {
			return conn, nil
		}
	}
	result := f.connectToAny(ctx, slices.Concat(targets[first:], targets[:first]))
	if result.err == nil {
		f.mu.Lock()
		f.reached[address] = result.to
		f.mu.Unlock()
	}
	return result.conn, result.err
}

// outcome is the result of an attempt to connect to a target.
type outcome struct {
	to   target
	conn net.Conn
	err  error
}

// connectToAny returns a connection to the first target that accepts one. It moves on from a target that refuses or is slow to respond.
func (f *Forwarder) connectToAny(ctx context.Context, targets []target) outcome {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan outcome)
	returned := make(chan struct{})
	defer close(returned)
	for started, failed := 0, 0; ; {
		var fallback <-chan time.Time
		if started < len(targets) {
			go func(to target) {
				conn, err := f.connect(ctx, to)
				select {
				case results <- outcome{to: to, conn: conn, err: err}:
				case <-returned:
					if err == nil {
						_ = conn.Close() // nothing was sent
					}
				}
			}(targets[started])
			started++
			fallback = time.After(fallbackDelay)
		}
		select {
		case r := <-results:
			if failed++; r.err == nil || failed == len(targets) {
				return r
			}
		case <-fallback:
		}
	}
}

// connect opens a connection to one target, unless the target has just refused one.
func (f *Forwarder) connect(ctx context.Context, to target) (net.Conn, error) {
	n, err := f.watch(to.namespace)
	if err != nil {
		return nil, err
	}
	life, reset := context.WithCancelCause(context.WithoutCancel(ctx))
	l := &link{to: to, reset: reset}
	port := n.add(l)
	attemptCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(life, func() { cancel(context.Cause(life)) })()
	tunnel, err := port.attempt(attemptCtx, func() (*kubeclient.Tunnel, error) { return n.forward(attemptCtx, to) })
	if err != nil {
		n.remove(l)
		return nil, fmt.Errorf("pod %s: %w", to.pod, err)
	}
	go func() {
		defer n.remove(l)
		select {
		case <-life.Done():
			tunnel.Reset(context.Cause(life))
		case <-tunnel.Done():
		}
	}()
	return tunnel, nil
}

// forward opens a tunnel, and decides whether a failure is the pod's or the API server's.
func (n *namespace) forward(ctx context.Context, to target) (*kubeclient.Tunnel, error) {
	f := n.forwarder
	tunnel, err := f.client.Forward(ctx, n.name, to.pod, to.port)
	switch {
	case err == nil:
		return tunnel, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.Is(err, kubeclient.ErrPortRefused):
		return nil, err
	case isRejection(err):
		return nil, f.fail(f.serverError(n.name, fmt.Errorf("forward a port of pod %s: %w", to.pod, err)))
	}
	// The pod is gone or its node is unreachable, unless the API server fails other requests too.
	if err := n.heartbeat(ctx); err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("%w: %s", syscall.ECONNREFUSED, err.Error())
}

// isRejection reports whether the API server has rejected the client, regardless of the pod's state.
func isRejection(err error) bool {
	codes := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests}
	return slices.ContainsFunc(codes, func(code int) bool { return kubeclient.IsStatus(err, code) })
}

// link is a connection, or an attempt to open one.
type link struct {
	to    target
	reset context.CancelCauseFunc
}

// add registers a link, so that it is reset when its pod is deleted, and returns the state of its target.
func (n *namespace) add(l *link) *portState {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.links[l] = true
	if n.ports[l.to] == nil {
		n.ports[l.to] = &portState{turn: make(chan struct{}, 1)}
	}
	port := n.ports[l.to]
	n.forgetDeleted() // the pod may have been deleted since it was looked up
	return port
}

func (n *namespace) remove(l *link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.links, l)
	l.reset(nil)
}

// forgetDeleted resets the links to pods that have been deleted, replaced or terminated. The caller must hold n.mu.
func (n *namespace) forgetDeleted() {
	exists := map[string]bool{}
	for _, p := range n.pods.items {
		exists[p.Metadata.UID] = p.hasNetwork()
	}
	for l := range n.links {
		if !exists[l.to.uid] {
			l.reset(errPodGone)
		}
	}
	maps.DeleteFunc(n.ports, func(to target, _ *portState) bool { return !exists[to.uid] })
}

var errPodGone = classify(syscall.ECONNREFUSED, errors.New("the pod is gone"))

func (n *namespace) resetAll(reason error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for l := range n.links {
		l.reset(reason)
	}
}

// portState remembers whether a target refuses connections.
type portState struct {
	turn chan struct{} // holds a value while an attempt finds out whether the target still refuses

	mu        sync.Mutex
	refusal   error // nil unless the latest attempt was refused
	refusedAt time.Time
}

// attempt calls open. While the target refuses connections, only one attempt runs at a time, and the others share its refusal.
func (p *portState) attempt(ctx context.Context, open func() (*kubeclient.Tunnel, error)) (*kubeclient.Tunnel, error) {
	select {
	case p.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	endTurn := sync.OnceFunc(func() { <-p.turn })
	defer endTurn()
	p.mu.Lock()
	refusal, age := p.refusal, time.Since(p.refusedAt)
	p.mu.Unlock()
	switch {
	case refusal == nil:
		endTurn()
	case age < refusalLifetime:
		return nil, refusal
	}
	tunnel, err := open()
	if ctx.Err() == nil {
		p.mu.Lock()
		p.refusal = err
		p.refusedAt = time.Now()
		p.mu.Unlock()
	}
	return tunnel, err
}

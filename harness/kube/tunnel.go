package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/kube/inside"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// relay connects the stream to a port of the pod, or to the program in it if that is empty, until one side ends: through the API server and
// the input and output of a process in the pod. That works from everywhere, also while the pod is cut off, and needs only pods/exec.
func (p *pod) relay(ctx context.Context, port string, stream io.ReadWriter) error {
	query := url.Values{
		"container": {memberContainer}, "command": inside.RelayCommand(port), "stdin": {"true"}, "stdout": {"true"}, "stderr": {"true"},
	}
	return p.runtime.api.Exec(ctx, pathOf(p.namespace, "pods", p.name)+"/exec?"+query.Encode(), stream)
}

// dialInside connects to the program in the pod. The connection outlives the context.
func (p *pod) dialInside(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ours, theirs := net.Pipe()
	t := &tunnel{Conn: ours, cancel: cancel}
	go func() {
		if err := p.relay(ctx, "", theirs); err != nil {
			t.reason.Store(new(fmt.Errorf("run a program in pod %s: %w", p.name, err)))
		}
		theirs.Close() //nolint:errcheck,gosec // of a pipe it cannot fail
	}()
	return t, nil
}

// tunnel is a connection whose end says why.
type tunnel struct {
	net.Conn
	cancel context.CancelFunc
	reason atomic.Pointer[error] // nil unless the other side has failed
}

func (t *tunnel) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	return n, t.why(err)
}

func (t *tunnel) Write(p []byte) (int, error) {
	n, err := t.Conn.Write(p)
	return n, t.why(err)
}

// why returns the reason why the other side is gone, if that is what the error says.
func (t *tunnel) why(err error) error {
	if reason := t.reason.Load(); reason != nil && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe)) {
		return *reason
	}
	return err
}

func (t *tunnel) Close() error {
	t.cancel()
	return t.Conn.Close()
}

// forward listens on this machine, and passes every connection on to a port of the pod.
func (p *pod) forward(ctx context.Context, port string) (net.Listener, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			here, err := listener.Accept()
			if err != nil {
				return // it was closed
			}
			go func() {
				_ = p.relay(context.WithoutCancel(ctx), port, here) // the client sees the end of its connection
				_ = here.Close()
			}()
		}
	}()
	return listener, nil
}

// reachWithin is how long the first member may take to accept a connection at its own address. After that all are reached through the
// API server.
const reachWithin = 3 * time.Second

// reaches finds out once whether this machine reaches the addresses of pods.
func (r *Runtime) reaches(ctx context.Context, address string) bool {
	r.reach.Lock()
	defer r.reach.Unlock()
	if r.reached == nil {
		direct := !r.cfg.Forward && await.Until(ctx, await.Condition{Name: address, Timeout: reachWithin}, func(ctx context.Context) error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err == nil {
				err = conn.Close()
			}
			return err
		}) == nil
		if ctx.Err() != nil {
			return direct
		}
		r.reached = &direct
	}
	return *r.reached
}

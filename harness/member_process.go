package harness

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// process is the state of one start of a member.
type process struct {
	// mayExit is set before the process is stopped or killed. Member.exitExpected is set only afterward, which is too late for a request
	// that is already waiting.
	mayExit atomic.Bool
}

// allowExit notes that the member's current process, if any, is about to exit on purpose.
func (m *Member) allowExit() {
	if p := m.process.Load(); p != nil {
		p.mayExit.Store(true)
	}
}

// awaitCrash blocks until the member's current process exits unexpectedly, and returns an *exitcause.ExitError that ends every wait of
// package await. It returns nil if ctx is done first, the exit is expected, the runtime cannot report it, or the member is external.
func (m *Member) awaitCrash(ctx context.Context) error {
	p := m.process.Load()
	if p == nil || p.mayExit.Load() {
		return nil
	}
	exit, err := m.Wait(ctx)
	if exited := err == nil; !exited || p.mayExit.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), slowExitCheckTimeout)
	defer cancel()
	output := m.exitLog(ctx, exit, errorLogLines)
	if strings.Contains(output, RemovedNotice) {
		return nil
	}
	return await.Permanent(&exitcause.ExitError{Process: m.Name(), Code: exit.Code, Output: output})
}

// endpointUnlessCrashed is like Endpoint, but returns the result of awaitCrash if that is why the member has no address.
func (m *Member) endpointUnlessCrashed(ctx context.Context) (Endpoint, error) {
	endpoint, err := m.Endpoint(ctx)
	if err == nil {
		return endpoint, nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if crash := m.awaitCrash(ctx); crash != nil {
		return endpoint, crash
	}
	return endpoint, err
}

// crashWatchDelay is how long a request is pending before the member's process is watched, which costs a request to a container engine.
const crashWatchDelay = 200 * time.Millisecond

// failOnCrash is a grpc.UnaryClientInterceptor that ends a request when the member crashes. etcd's client would wait for a connection for
// as long as its context allows (client/v3/options.go, defaultWaitForReady).
func (m *Member) failOnCrash(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := time.AfterFunc(crashWatchDelay, func() {
		if crash := m.awaitCrash(ctx); crash != nil {
			cancel(crash)
		}
	})
	defer watch.Stop()
	err := invoke(ctx, method, req, reply, conn, opts...)
	if cause := context.Cause(ctx); err != nil && isExit(cause) {
		return cause
	}
	return err
}

// isExit reports whether err means that a process has exited.
func isExit(err error) bool { return errors.As(err, new(*exitcause.ExitError)) }

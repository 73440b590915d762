//go:build integration

package harness

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"
)

// unresponsiveNode is a node that has an address and never exits.
type unresponsiveNode struct {
	Node
	logsErr error
}

func (unresponsiveNode) Endpoint(context.Context) (Endpoint, error) {
	return Endpoint{Client: "http://127.0.0.1:31400"}, nil
}

func (unresponsiveNode) Wait(ctx context.Context) (Exit, error) {
	<-ctx.Done()
	return Exit{}, ctx.Err()
}

func (n unresponsiveNode) Logs(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader("")), n.logsErr
}

func TestTimeoutIsARuntimeFailureIfTheLogIsUnreachable(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		logsErr       error
		runtimeFailed bool
	}{
		"readable log":           {nil, false},
		"external member":        {ErrNeverStarted, false},
		"runtime without logs":   {Unsupported("no logs"), false},
		"unreachable API server": {errors.New("connection refused"), true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // each case waits for a probe to time out
			m := &Member{node: unresponsiveNode{logsErr: c.logsErr}}
			_, err := m.AwaitLed(t.Context(), time.Nanosecond)
			if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrRuntime) != c.runtimeFailed {
				t.Errorf("got %v, want a timeout that wraps ErrRuntime: %t", err, c.runtimeFailed)
			}
		})
	}
}

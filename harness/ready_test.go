package harness

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTrimStackTraces(t *testing.T) {
	trace := []string{`{"level":"panic","msg":"no space"}`, "panic: no space", "", "goroutine 1 [running]:", "\tmain.go:31"}
	for name, c := range map[string]struct{ lines, want []string }{
		"panic":                  {trace, trace[:2]},
		"fatal error":            {[]string{"x", "fatal error: fault", "[signal SIGBUS]", "goroutine 7:"}, []string{"x", "fatal error: fault"}},
		"no stack trace":         {[]string{"{}", "etcd ended"}, []string{"{}", "etcd ended"}},
		"panic before a restart": {append(slices.Clone(trace), "{}", "bad flag"), append(slices.Clone(trace), "{}", "bad flag")},
	} {
		if got := trimStackTraces(c.lines); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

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

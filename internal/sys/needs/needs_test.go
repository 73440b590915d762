package needs

import (
	"os"
	"runtime"
	"testing"
)

// ending records how a test was ended.
type ending struct{ how string }

func (*ending) Helper()        {}
func (e *ending) Skip(...any)  { e.how = "skipped"; runtime.Goexit() }
func (e *ending) Fatal(...any) { e.how = "failed"; runtime.Goexit() }

func TestOnlyCIFailsForAMissingTool(t *testing.T) {
	defer func(was bool) { inCI = was }(inCI)
	for _, c := range []struct {
		ci         bool
		tool, want string
	}{
		{tool: "no-such-tool", want: "skipped"},
		{ci: true, tool: "no-such-tool", want: "failed"},
		{ci: true, tool: os.Args[0]},
	} {
		inCI = c.ci
		var got ending
		done := make(chan struct{})
		go func() {
			defer close(done)
			Tool(&got, c.tool)
		}()
		if <-done; got.how != c.want {
			t.Errorf("CI %t, tool %s: got %q, want %q", c.ci, c.tool, got.how, c.want)
		}
	}
}

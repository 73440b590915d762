package harness

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
)

// slowNode is a node that has exited, on a runtime that is slow to report it.
type slowNode struct{ Node }

func (slowNode) Wait(ctx context.Context) (Exit, error) {
	select {
	case <-time.After(4 * exitCheckTimeout):
		return Exit{Code: 1}, nil
	case <-ctx.Done():
		return Exit{}, ctx.Err()
	}
}

func (slowNode) Endpoint(context.Context) (Endpoint, error) {
	return Endpoint{}, errors.New("not running")
}

func (slowNode) Logs(context.Context) (io.ReadCloser, error) { return nil, errors.New("no log") }

func TestEndedWaitsForASlowRuntime(t *testing.T) {
	m := &Member{node: slowNode{}}
	if ending, ended := m.Ended(t.Context()); !ended || ending.Code != 1 {
		t.Errorf("got %+v, %t, want exit code 1", ending, ended)
	}
}

// exitedNode is a node whose process has exited with the given code and log.
type exitedNode struct {
	slowNode
	code int
	log  string
}

func (n exitedNode) Wait(context.Context) (Exit, error) { return Exit{Code: n.code}, nil }

func (n exitedNode) Logs(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(n.log)), nil
}

func TestExitAfterAnExternalSignal(t *testing.T) {
	const (
		started = `{"level":"info","msg":"starting an etcd server"}` + "\n"
		signal  = `{"level":"info","msg":"received signal; shutting down","signal":"terminated"}` + "\n"
	)
	closed := strings.Repeat(`{"level":"info","msg":"closed etcd server"}`+"\n", 2*endingLogLines)
	for name, c := range map[string]struct {
		node     exitedNode
		external bool
	}{
		"SIGTERM":                        {exitedNode{code: 143, log: started + signal + closed}, true},
		"SIGTERM as PID 1":               {exitedNode{log: started + signal + closed}, true},
		"stopped itself":                 {exitedNode{log: started + closed}, false},
		"stopped itself after a restart": {exitedNode{log: started + signal + closed + started + closed}, false},
		"panic during the shutdown":      {exitedNode{code: 2, log: started + signal + "panic: close of closed channel\n"}, false},
	} {
		m := &Member{node: c.node}
		if ending, ended := m.Ended(t.Context()); !ended || (ending.Outside != "") != c.external {
			t.Errorf("%s: got %+v, %t, want an external cause: %t", name, ending, ended, c.external)
		}
		if _, err := m.AwaitLed(t.Context(), time.Minute); exitcause.CauseOf(err).Found() != c.external {
			t.Errorf("%s: got %v, want an external cause: %t", name, err, c.external)
		}
	}
}

// crashingNode is a node whose process runs until the test sets its exit code.
type crashingNode struct {
	slowNode
	code *int
}

func (n *crashingNode) Start(context.Context) error {
	n.code = nil
	return nil
}

func (n *crashingNode) Signal(context.Context, Signal) error {
	if n.code != nil {
		return errors.New("not running")
	}
	n.code = new(137)
	return nil
}

func (n *crashingNode) Wait(ctx context.Context) (Exit, error) {
	if n.code == nil {
		<-ctx.Done()
		return Exit{}, ctx.Err()
	}
	return Exit{Code: *n.code}, nil
}

func (n *crashingNode) Endpoint(context.Context) (Endpoint, error) {
	if n.code != nil {
		return Endpoint{}, errors.New("not running")
	}
	return Endpoint{}, nil
}

func (n *crashingNode) LoseMachine(context.Context) error {
	if n.code == nil {
		n.code = new(137)
	}
	return nil
}

// A scenario's step ends when Dial reports a crash, so Dial must not report an exit that the step has caused.
func TestDialReportsOnlyUnexpectedExits(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(*Member) error
		isCrash bool
	}{
		"killed":       {func(m *Member) error { return m.Signal(t.Context(), Kill) }, false},
		"machine lost": {func(m *Member) error { return m.LoseMachine(t.Context()) }, false},
		"crashed":      {func(m *Member) error { return m.node.Signal(t.Context(), Kill) }, true},
	} {
		m := &Member{node: new(crashingNode)}
		if err := errors.Join(m.Start(t.Context()), c.end(m)); err != nil {
			t.Fatal(err)
		}
		if _, err := m.Dial(t.Context()); err == nil || isExit(err) != c.isCrash {
			t.Errorf("%s: got %v, want an error that reports a crash: %t", name, err, c.isCrash)
		}
	}
}

func TestUnexpectedExitIsNeverForgotten(t *testing.T) {
	for steps, wantCode := range map[string]int{
		"start exit start":              1,
		"start exit start kill start":   1,
		"start exit start panic":        1,
		"start exit expect":             1,
		"start exit lose":               1,
		"start kill start exit start":   1,
		"start expect exit start panic": 2,
		"start kill start":              0,
		"start lose":                    0,
		"start expect exit start":       0,
		"start expect exit start kill":  0,
	} {
		node := new(crashingNode)
		m := &Member{node: node}
		for step := range strings.FieldsSeq(steps) {
			var err error
			switch step {
			case "start":
				err = m.Start(t.Context())
			case "kill":
				_, err = m.Kill(t.Context())
			case "lose":
				err = m.LoseMachine(t.Context())
			case "expect":
				m.ExpectEnd()
			case "exit":
				node.code = new(1)
			case "panic":
				node.code = new(2)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if ending, ended := m.Ended(t.Context()); ended != (wantCode != 0) || ending.Code != wantCode {
			t.Errorf("%s: got %+v, %t, want exit code %d", steps, ending, ended, wantCode)
		}
	}
}

func TestExitQuotesTheFirstErrorOfAFailedStart(t *testing.T) {
	log := `{"level":"error","msg":"bootstrap failed","error":"incompatible"}` + "\n" +
		strings.Repeat(`{"level":"warn","msg":"no WAL"}`+"\n", endingLogLines)
	m := &Member{node: exitedNode{code: 1, log: log}}
	if ending, _ := m.Ended(t.Context()); !strings.HasPrefix(ending.Log, "error: bootstrap failed: incompatible\n") {
		t.Errorf("got the log %q", ending.Log)
	}
}

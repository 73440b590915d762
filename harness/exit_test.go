package harness

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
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
		if _, err := m.AwaitLed(t.Context(), time.Minute); (exitcause.CauseOf(err) != "") != c.external {
			t.Errorf("%s: got %v, want an external cause: %t", name, err, c.external)
		}
	}
}

package harness

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"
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

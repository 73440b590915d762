package runtimetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/exitcause"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/goroutines"
)

// testQuit crashes a member with SIGQUIT. Its goroutines must reach the log, and nothing may keep waiting for that member.
func testQuit(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.single()
	client := m.client()
	m.stop(goroutines.Signal)
	_, hashErr := client.HashKV(f.ctx, client.Endpoints()[0], 0) // waits for a connection of its own
	_, dialErr := await.Get(f.ctx, await.Request{Name: "the status"}, m.Health)
	for _, err := range []error{hashErr, dialErr} {
		if !errors.As(err, new(*exitcause.ExitError)) || errors.Is(err, await.ErrExpired) {
			t.Errorf("request to a member that has crashed: got %v, want its exit", err)
		}
	}
	must(t, await.Retry(f.ctx, await.Request{Name: "the goroutine dump"}, func(ctx context.Context) error {
		log, err := m.Logs(ctx)
		must(t, err)
		dump, complete, err := goroutines.Read(log)
		must(t, errors.Join(err, log.Close()))
		if !complete || !strings.Contains(dump.String(), "etcdserver.(*EtcdServer).run") {
			return fmt.Errorf("got %d goroutines, complete: %t, want all, including the server's", len(dump), complete)
		}
		return nil
	}))
}

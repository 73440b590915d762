package runbook

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/login"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// checkPassword records the recovered members that reject root's password. The test creates no other user, and otherwise logs in with a
// certificate. etcd's API does not show passwords, so only a login reveals a change.
func (t *Test) checkPassword(ctx context.Context) error {
	if !t.Drill.Spec().Auth {
		return nil
	}
	root := t.Drill.Root()
	for _, m := range t.Recovery.Restored.Members() {
		request := await.Request{Name: m.Name() + " to accept the login", RetryIf: transient.Is}
		client, err := await.Get(ctx, request, func(ctx context.Context) (*clientv3.Client, error) {
			return m.Dial(ctx, harness.Patient, func(a *harness.Access) { a.Login = root })
		})
		switch {
		case login.IsRejected(err):
			t.Recovery.External.RejectPassword = append(t.Recovery.External.RejectPassword, m.Name())
		case err != nil:
			return fmt.Errorf("log in to %s with the password that root had before the disaster: %w", m.Name(), err)
		default:
			_ = client.Close() // the client was only used to log in
		}
	}
	return nil
}

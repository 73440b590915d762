package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
)

// RootName is the name of the user and of the role with all permissions (server/auth/store.go, rootUser and rootRole). etcd enables
// authentication only if both exist.
const RootName = "root"

// EnableAuth creates the user root, whose login this is, enables authentication and waits until every member knows it.
func EnableAuth(ctx context.Context, cluster *harness.Cluster, root harness.Login, within time.Duration) error {
	first, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return fmt.Errorf("switch authentication on: %w", err)
	}
	defer first.Close() //nolint:errcheck // every call has been answered by then
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	_, err = first.UserAdd(ctx, root.User, root.Password)
	if err == nil || errors.Is(err, rpctypes.ErrUserAlreadyExist) { // created by a request whose answer was lost in an election
		_, err = first.UserGrantRole(ctx, root.User, RootName)
	}
	if err == nil {
		_, err = first.AuthEnable(ctx)
	}
	if err != nil {
		return fmt.Errorf("switch authentication on: %w", err)
	}
	work, workCtx := errgroup.WithContext(ctx)
	for _, m := range cluster.Members() {
		work.Go(func() error { return seesAuthOn(workCtx, m) })
	}
	return work.Wait()
}

// seesAuthOn returns nil if the member knows that authentication is enabled. The member answers after it has applied everything that was
// committed before.
func seesAuthOn(ctx context.Context, m *harness.Member) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	client, err := m.Dial(ctx, harness.Patient)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the call has been answered by then
	enabled, _, err := collect.AuthStatus(ctx, client)
	if err == nil && !enabled {
		err = errors.New("authentication is off")
	}
	if err != nil {
		return fmt.Errorf("ask %s for the switch of authentication: %w", m.Name(), err)
	}
	return nil
}

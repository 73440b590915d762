//go:build integration

package login

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

func TestUserWithoutAPasswordIsRejected(t *testing.T) {
	etcd := etcdtest.Start(t, etcdtest.Config("m1", t.TempDir()))
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{etcdtest.ClientURL(etcd)}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close() //nolint:errcheck // every request has completed
	if _, err := client.UserAddWithOptions(t.Context(), "root", "", &clientv3.UserAddOptions{NoPassword: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := client.UserGrantRole(t.Context(), "root", "root"); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Authenticate(t.Context(), "root", "secret"); IsRejected(err) {
		t.Errorf("without authentication: IsRejected(%v) = true, want false", err)
	}
	if _, err := client.AuthEnable(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, user := range []string{"root", "nobody"} {
		if _, err := client.Authenticate(t.Context(), user, "secret"); !IsRejected(fmt.Errorf("log in: %w", err)) {
			t.Errorf("%s: IsRejected(%v) = false, want true", user, err)
		}
	}
}

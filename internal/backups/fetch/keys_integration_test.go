//go:build integration

package fetch

import (
	"errors"
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
)

func TestKeysAreReadPageByPage(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	const perTxn = 100 // etcd allows 128
	for i := 0; i <= pageKeys; i += perTxn {
		var puts []clientv3.Op
		for j := range perTxn {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("key/%06d", i+j), "value"))
		}
		if _, err := server.Client.Txn(ctx).Then(puts...).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	l := Living{Endpoints: server.Client.Endpoints()}
	all, err := l.Survey(ctx)
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for pair, err := range l.Keys(ctx, all[0]) {
		revision := int64(n/perTxn + 2) // an empty store is at revision 1, so the first transaction creates revision 2
		if err != nil || string(pair.Key) != fmt.Sprintf("key/%06d", n) || pair.Mod != revision || pair.Create != revision || pair.Version != 1 {
			t.Fatalf("key %d: got %+v, %v; want version 1 at revision %d", n, pair, err, revision)
		}
		n++
	}
	if n != pageKeys+perTxn {
		t.Errorf("got %d keys, want %d", n, pageKeys+perTxn)
	}
	all[0].Cluster++
	var lastErr error
	for _, err := range l.Keys(ctx, all[0]) {
		lastErr = err
	}
	if !errors.Is(lastErr, harness.ErrForeignCluster) {
		t.Errorf("different cluster: got %v, want ErrForeignCluster", lastErr)
	}
}

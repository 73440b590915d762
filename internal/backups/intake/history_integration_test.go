//go:build integration

package intake

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
)

// saved performs the given number of writes and returns a snapshot.
func saved(t *testing.T, ctx context.Context, server *recoverytest.Server, writes int, value string) []byte {
	t.Helper()
	for i := range writes {
		if _, err := server.Client.Put(ctx, fmt.Sprintf("key/%d", i), value); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "saved")
	recoverytest.SaveSnapshot(t, ctx, server.Client, path)
	return recoverytest.ReadAll(t, path)
}

// restored starts a single-member cluster from a snapshot.
func restored(t *testing.T, ctx context.Context, data []byte, layout harness.Layout) *recoverytest.Server {
	t.Helper()
	path := filepath.Join(t.TempDir(), "snapshot")
	dir := filepath.Join(t.TempDir(), "data")
	seat := layout.Seats[0]
	err := os.WriteFile(path, data, 0o600)
	if err == nil {
		err = snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
			SnapshotPath: path, Name: seat.Name, OutputDataDir: dir, PeerURLs: []string{seat.PeerURL},
			InitialCluster: layout.InitialCluster(), InitialClusterToken: string(layout.Token),
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	server := recoverytest.Start(t, dir, seat, layout.InitialCluster())
	server.AwaitReady(t, ctx)
	return server
}

// history contains the backups of several clusters.
type history struct {
	day              [5][]byte // one cluster, with more revisions each day; the last day only changes users
	restoredOldToken []byte    // a cluster restored from day[0] with the same token, at a lower revision than day[1]
	restoredNewToken []byte    // like restoredOldToken, but with a new token and therefore different member IDs
	restoredAhead    []byte    // the cluster of restoredNewToken, after its revision has overtaken all of day
	wiped            []byte    // a cluster started without data, with the first cluster's names, addresses and token
	unrelated        []byte    // an unrelated cluster
	twin             []byte    // an unrelated cluster with the first cluster's names, addresses and token
}

func historyOf(t *testing.T, ctx context.Context) (h history) {
	t.Helper()
	server, layout := recoverytest.StartSingle(t, ctx)
	for i := range 4 {
		h.day[i] = saved(t, ctx, server, 5*(i+1), fmt.Sprint("day ", i))
	}
	if _, err := server.Client.UserAdd(ctx, "leaver", "password"); err != nil {
		t.Fatal(err)
	}
	h.day[4] = saved(t, ctx, server, 0, "")
	server.Stop()
	wiped := recoverytest.Start(t, t.TempDir(), layout.Seats[0], layout.InitialCluster())
	wiped.AwaitReady(t, ctx)
	h.wiped = saved(t, ctx, wiped, 0, "")
	h.twin = saved(t, ctx, wiped, 30, "twin")
	wiped.Stop()
	oldToken := restored(t, ctx, h.day[0], layout)
	h.restoredOldToken = saved(t, ctx, oldToken, 3, "again")
	oldToken.Stop()
	layout.Token = "another"
	newToken := restored(t, ctx, h.day[0], layout)
	h.restoredNewToken = saved(t, ctx, newToken, 3, "anew")
	h.restoredAhead = saved(t, ctx, newToken, 90, "anew")
	newToken.Stop()
	stranger, _ := recoverytest.StartSingle(t, ctx)
	h.unrelated = saved(t, ctx, stranger, 2, "strange")
	stranger.Stop()
	return h
}

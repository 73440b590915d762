//go:build integration

package offline

import (
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// saveWithDigests saves a snapshot, checks it, and writes its record digests.
func saveWithDigests(t *testing.T, client *clientv3.Client) Digested {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "snapshot.db")
	digests := filepath.Join(dir, "digests")
	recoverytest.SaveSnapshot(t, t.Context(), client, path)
	source, err := Check(t.Context(), testWorker(t, "serve"), recovery.SavedSnapshot, path, WithDigests(digests))
	if err != nil {
		t.Fatal(err)
	}
	return Digested{Source: source, Digests: digests}
}

// put writes a key and returns the revision.
func put(t *testing.T, client *clientv3.Client, key, value string) int64 {
	t.Helper()
	resp, err := client.Put(t.Context(), key, value)
	if err != nil {
		t.Fatal(err)
	}
	return resp.Header.Revision
}

func TestCompareSameClusterAcrossCompaction(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, 50)
	first := saveWithDigests(t, server.Client)
	last := put(t, server.Client, "key/00002", "later")
	second := saveWithDigests(t, server.Client)
	if _, err := server.Client.Compact(ctx, last, clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}
	third := saveWithDigests(t, server.Client)

	want := Common{Until: first.Source.RestorePoint, Records: first.Source.Records}
	if got, err := Compare(first, second); err != nil || got != want {
		t.Errorf("before the compaction: got %+v, %v; want %+v", got, err, want)
	}
	if got, err := Compare(third, first); err != nil || got.Differs > 0 || got.Until == 0 {
		t.Errorf("after the compaction: got %+v, %v; want common records and no difference", got, err)
	}
}

// Both clusters have the same name, URL and token, and therefore the same member ID.
func TestCompareDetectsRebuiltCluster(t *testing.T) {
	ctx := recoverytest.Context(t)
	layout := recoverytest.Layout(t, 1)
	var saved [2]Digested
	for i, value := range []string{"old", "new"} {
		server := recoverytest.Start(t, t.TempDir(), layout.Seats[0], layout.InitialCluster())
		server.AwaitReady(t, ctx)
		for _, kv := range [][2]string{{"same", ""}, {"key", value}, {"same", ""}} {
			put(t, server.Client, kv[0], kv[1])
		}
		saved[i] = saveWithDigests(t, server.Client)
		server.Stop()
	}
	if saved[0].Source.Members[0].ID != saved[1].Source.Members[0].ID {
		t.Fatal("the member IDs differ")
	}
	if got, err := Compare(saved[0], saved[1]); err != nil || got != (Common{Until: 2, Differs: 3, Records: 1}) {
		t.Errorf("got %+v, %v; want a difference at revision 3", got, err)
	}
}

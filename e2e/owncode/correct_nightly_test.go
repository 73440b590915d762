//go:build e2e && nightly

package owncode_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// holdLock keeps a key's lease alive until the test ends. Its TTL outlasts the stalls of a busy machine.
func holdLock(t *testing.T, client *clientv3.Client) {
	t.Helper()
	lease := must(client.Grant(t.Context(), 10)).ID
	must(client.KeepAlive(t.Context(), lease))
	must(client.Put(t.Context(), "lock", "held", clientv3.WithLease(lease)))
}

// The workload's lock and the test's lock expire in the temporary member. A stall can make the former expire in the old cluster too.
func TestLeaseThatExpiresInTheRestoreIsNotCorruption(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(context.Context, *clientv3.Client, request){
		"with deltas":    applyDeltas,
		"without deltas": doNothing,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			etcd := drilltest.Start(t, smallSpec(t, 1))
			etcd.StartWorkload()
			client := must(clientv3.New(etcd.Config()))
			defer client.Close() //nolint:errcheck // every request has completed
			holdLock(t, client)
			etcd.UseBackup(saveWithDeltas)
			etcd.UseRestore(restoreThrough(slowly(change)))
			backup := etcd.Backup()
			etcd.Do("writes: 50")

			etcd.RestoreWithoutBump(backup)
			NewWithT(t).Expect(etcd.Finish().Verdict.Notes).To(note("whose lease is shorter than the restore"))
		})
	}
}

func TestApplicationsLeaseThatExpiresInTheRestoreIsNoted(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	etcd := drilltest.Start(t, smallSpec(t, 1))
	client := must(clientv3.New(etcd.Config()))
	defer client.Close() //nolint:errcheck // every request has completed
	etcd.UseBackup(func(ctx context.Context, member clientv3.Config, dir string) error {
		must(0, save(ctx, member, dir))
		_, err := client.Put(ctx, "key", "lost") // takes the expiry's revision, so that the expiry does not look like a delta
		return err
	})
	etcd.UseRestore(restoreThrough(slowly(func(context.Context, *clientv3.Client, request) {})))
	holdLock(t, client)
	must(client.Put(t.Context(), "key", "saved"))
	etcd.RestoreWithoutBump(etcd.Backup())

	g.Expect(must(client.Get(t.Context(), "lock")).Kvs).To(BeEmpty())
	g.Expect(must(client.Get(t.Context(), "key")).Kvs[0].Value).To(BeEquivalentTo("saved"))
	g.Expect(must(json.Marshal(etcd.Finish()))).To(ContainSubstring("lacks 1 key whose lease is shorter than the restore"))
}

func TestRestoreThatCompacts(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(t, smallSpec(t, 1))
	etcd.UseBackup(save)
	etcd.UseRestore(restoreThrough(func(ctx context.Context, client *clientv3.Client, _ request) {
		must(client.Compact(ctx, must(client.Get(ctx, "any")).Header.Revision, clientv3.WithCompactPhysical()))
	}))
	etcd.StartWorkload()
	etcd.RestoreWithoutBump(etcd.Backup())
	NewWithT(t).Expect(etcd).To(HaveIntactKeyspace())
}

func TestApplicationWithEitherHalf(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	etcd := drilltest.Start(t, smallSpec(t, 1))
	client := must(clientv3.New(etcd.Config()))
	defer client.Close() //nolint:errcheck // every request has completed
	must(client.Put(t.Context(), "key", "saved"))
	fromEtcdctl := etcd.Backup()
	etcd.UseBackup(func(ctx context.Context, _ clientv3.Config, dir string) error {
		return saveCompressed(ctx, etcd.Config(), dir)
	})
	etcd.Restore(etcd.Backup())

	calls := 0
	etcd.UseRestore(func(_ context.Context, r request) error {
		calls++
		return errors.Join(restoreFile(r.Backup, r), os.Remove(r.Backup))
	})
	must(client.Put(t.Context(), "key", "lost"))
	etcd.Restore(fromEtcdctl)
	g.Expect(must(client.Get(t.Context(), "key")).Kvs[0].Value).To(BeEquivalentTo("saved"))

	etcd.Inject(faults.Stop(faults.All))
	etcd.Restore(etcd.CopyDB())
	g.Expect(calls).To(Equal(1))
	g.Expect(must(json.Marshal(etcd.Finish()))).To(ContainSubstring("used etcdutl instead of your restore function"))
}

func TestRestoreAcceptsOnlyAnIdenticalCopy(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	etcd := drilltest.Start(failing{t}, smallSpec(t, 1))
	etcd.StartWorkload()
	original := etcd.Backup().Path
	data := must(os.ReadFile(original))
	downloaded := recovery.Source{Path: filepath.Join(t.TempDir(), "downloaded.db")}
	g.Expect(os.Remove(original)).To(Succeed())

	g.Expect(os.WriteFile(downloaded.Path, data[1:], 0o600)).To(Succeed())
	g.Expect(failureOf(func() { etcd.Restore(downloaded) })).To(ContainSubstring("differs from every backup"))
	g.Expect(os.WriteFile(downloaded.Path, data, 0o600)).To(Succeed())
	etcd.Restore(downloaded)
	g.Expect(etcd).To(HaveIntactKeyspace())
}

//go:build e2e && nightly

package owncode_test

import (
	"context"
	"errors"
	"testing"

	"go.etcd.io/etcd/client/v3/concurrency"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestBackupMayTakeALock(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(t, smallSpec(t, 1))
	etcd.UseBackup(func(ctx context.Context, member clientv3.Config, dir string) error {
		client := must(clientv3.New(member))
		session := must(concurrency.NewSession(client))
		must(0, concurrency.NewMutex(session, "/backup").Lock(ctx))
		return errors.Join(save(ctx, member, dir), session.Close(), client.Close())
	})
	etcd.StartWorkload()
	doAll(etcd, "backup: a; restore: a")
	NewWithT(t).Expect(etcd.Finish().Verdict.Compared.OutsideLedger).To(BeEquivalentTo(1))
}

func TestATestMayWriteKeysOfItsOwn(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(t, smallSpec(t, 3))
	client := connect(t, etcd)
	must(client.Put(t.Context(), "/early", "before the workload"))
	etcd.StartWorkload()
	stop := keepWriting(t, client, "value")
	must(client.Put(t.Context(), "/leased", "expires", clientv3.WithLease(must(client.Grant(t.Context(), 5)).ID)))
	doAll(etcd, "writes: 50; backup: a; kill: m1; heal: all")
	stop() // the later steps compare the members, which needs a moment without writes
	doAll(etcd, "compare; wipe: quorum; restore: a; writes: 50")
	NewWithT(t).Expect(etcd.Finish().Verdict.Compared.OutsideLedger).To(BeNumerically(">=", 9))
}

func TestATestMayNotWriteTheWorkloadsKeys(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(failing{t}, smallSpec(t, 1))
	etcd.StartWorkload()
	must(connect(t, etcd).Put(t.Context(), "/w00/mine", "value"))
	NewWithT(t).Expect(failureOf(func() { etcd.Finish() })).To(MatchRegexp(`(?s)FAILED.*/w00/mine.*prefix\s+of\s+your\s+own`))
}

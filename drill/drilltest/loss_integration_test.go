//go:build integration

package drilltest_test

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
)

func putMany(t *testing.T, client *clientv3.Client, n int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for range n {
		value(client.Put(ctx, "/mine", "1"))
	}
}

func TestAClientOutlivesARestoreThatLosesItsWrites(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := drill.DefaultSpec()
	spec.Auth = true
	etcd, writer, _ := startSingle(t, spec)
	putMany(t, writer, 50)
	client := value(clientv3.New(etcd.Config())) // a token from now would be ahead of the restored cluster's Raft index
	defer client.Close()                         //nolint:errcheck // every request has returned
	g.Expect(matchers.HaveLostAtMost(0).Match(etcd)).Error().To(gomega.HaveOccurred())
	backup := etcd.Backup()
	etcd.Restore(backup)
	g.Expect(etcd).To(gomega.And(matchers.HaveLostAtMost(0), matchers.HaveRecoveredWithin(time.Hour)))

	putMany(t, client, 20)
	etcd.Inject(faults.Wipe(faults.All))
	g.Expect(matchers.HaveLostAtMost(0).Match(etcd)).Error().To(gomega.HaveOccurred())
	etcd.Restore(backup)
	g.Expect(etcd.Report().Verdict.Loss.Writes).To(gomega.BeEquivalentTo(20))
	g.Expect(etcd.Finish()).To(gomega.And(matchers.HaveLostAtMost(20), gomega.Not(matchers.HaveLostAtMost(19))))
}

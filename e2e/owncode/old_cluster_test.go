//go:build e2e

package owncode_test

import (
	"context"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
)

func doAll(etcd *drilltest.Cluster, steps string) {
	for step := range strings.SplitSeq(steps, "; ") {
		etcd.Do(step)
	}
}

func connect(t *testing.T, etcd *drilltest.Cluster) *clientv3.Client {
	config := etcd.Config()
	config.Logger = zap.NewNop()
	client := must(clientv3.New(config))
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func TestOnlyASnapshotPassesWithoutTheWALs(t *testing.T) {
	t.Parallel()
	restoreAfterUnlink := func(code func(context.Context, request) error) string {
		etcd := drilltest.Start(failing{t}, smallSpec(t, 1))
		etcd.UseBackup(saveWithDeltas)
		etcd.UseRestore(code)
		backup := etcd.Backup()
		must(connect(t, etcd).Put(t.Context(), "key", "in a delta"))
		etcd.Do("wait: 1s")
		etcd.Inject(faults.Unlink(faults.All))
		return failureOf(func() { etcd.RestoreWithoutBump(backup) })
	}
	g := NewWithT(t)
	g.Expect(restoreAfterUnlink(restore)).To(Equal("<nil>"))
	g.Expect(restoreAfterUnlink(restoreThrough(applyDeltas))).To(MatchRegexp(`(?s)NO VERDICT.*no member's WAL is left`))
}

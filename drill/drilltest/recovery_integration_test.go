//go:build integration

package drilltest_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	clientsnapshot "go.etcd.io/etcd/client/v3/snapshot"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

func saveSnapshot(ctx context.Context, member clientv3.Config, dir string) error {
	_, err := clientsnapshot.SaveWithVersion(ctx, zap.NewNop(), member, filepath.Join(dir, "etcd.db"))
	return err
}

// snapshotRestorer returns the restore function for saveSnapshot.
func snapshotRestorer(skipsHashCheck bool) func(context.Context, drilltest.RestoreRequest) error {
	return func(_ context.Context, r drilltest.RestoreRequest) error {
		return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
			SnapshotPath:        filepath.Join(r.Backup, "etcd.db"),
			OutputDataDir:       r.DataDir,
			Name:                r.Name,
			PeerURLs:            []string{r.PeerURL},
			InitialCluster:      r.InitialCluster,
			InitialClusterToken: r.Token,
			SkipHashCheck:       skipsHashCheck,
		})
	}
}

// smallRecoveryScenario returns a built-in file with one member and few keys.
func smallRecoveryScenario(name string) drill.Spec {
	spec := recoveryScenario(name)
	spec.Members = 1
	spec.Keys = 50
	return spec
}

func TestRunRecoveryPassesCorrectFunctions(t *testing.T) {
	t.Parallel()
	result := drilltest.RunRecovery(t, smallRecoveryScenario("corrupt-backup.yaml"), saveSnapshot, snapshotRestorer(false))
	g := gomega.NewWithT(t)
	g.Expect(result.Scenario.Steps).To(gomega.ContainElement(
		gomega.HaveField("Observed", gomega.ContainElement(gomega.HavePrefix("your restore function refused")))))
	g.Expect(result.Test).To(gomega.BeZero(), "a run with other functions would replace this one on the summary page")
}

func TestRunRecoveryFailsAFunctionThatAcceptsCorruption(t *testing.T) {
	t.Parallel()
	recorder := &errorRecorder{TB: t}
	result := drilltest.RunRecovery(recorder, smallRecoveryScenario("corrupt-backup.yaml"), saveSnapshot, snapshotRestorer(true))
	g := gomega.NewWithT(t)
	g.Expect(result.Result()).To(gomega.Equal(report.Failed))
	g.Expect(result.Verdict.Findings).To(gomega.HaveExactElements(gomega.HaveField("Kind", verdict.AcceptsCorrupt)))
	g.Expect(recorder.messages).To(gomega.ContainSubstring("Report: "))
}

// describeRecoveryFunctions adds the specs of runUserSuite that call RunRecovery.
func describeRecoveryFunctions() {
	run := func(ctx context.Context, save func(context.Context, clientv3.Config, string) error) {
		spec := smallRecoveryScenario("corrupt-backup.yaml")
		drilltest.RunRecovery(drilltest.WithContext(ctx, ginkgo.GinkgoTB()), spec, save, snapshotRestorer(false))
	}
	ginkgo.It("has a function that panics", func(ctx ginkgo.SpecContext) {
		run(ctx, func(context.Context, clientv3.Config, string) error { panic("no bucket") })
	})
	ginkgo.It("has a function that asserts", func(ctx ginkgo.SpecContext) {
		run(ctx, func(context.Context, clientv3.Config, string) error {
			gomega.Expect(errors.New("no bucket")).To(gomega.Succeed())
			return nil
		})
	})
	ginkgo.It("has a function that hangs", func(ctx ginkgo.SpecContext) {
		timed, expire := context.WithCancel(ctx)
		defer expire()
		run(timed, func(ctx context.Context, _ clientv3.Config, _ string) error {
			expire()
			<-ctx.Done()
			return ctx.Err()
		})
	})
	ginkgo.It("has a function that stores its data elsewhere", func(ctx ginkgo.SpecContext) {
		bucket := ginkgo.GinkgoTB().TempDir()
		run(ctx, func(ctx context.Context, member clientv3.Config, dir string) error {
			return errors.Join(saveSnapshot(ctx, member, bucket), os.WriteFile(filepath.Join(dir, "location"), []byte(bucket), 0o600))
		})
	})
}

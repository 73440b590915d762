// Package consumer rehearses the loss of quorum from a separate module, using only etcd-drill's public API.
package consumer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// asWorker is the environment variable that makes the test binary act as a worker, which opens possibly corrupt files.
const asWorker = "CONSUMER_WORKER"

func TestMain(m *testing.M) {
	linked.Main() // the members run the etcd that is embedded in the test binary
	if os.Getenv(asWorker) != "" {
		if err := offline.Serve(os.Stdin, os.Stdout, os.Stderr); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

func TestConsumer(t *testing.T) {
	RegisterFailHandler(Fail)
	RunSpecs(t, "consumer")
}

var _ = Describe("a cluster restored from a snapshot of its survivor", func() {
	It("holds every acknowledged write", func(ctx SpecContext) {
		d := open(ctx)
		old := must(d.Start(ctx))
		load := must(d.StartLoad(ctx, old, drill.Mixed))
		Expect(load.AwaitFilled(ctx)).To(Succeed())

		outage := must(d.Inject(ctx, old, faults.Kill(faults.Quorum)))
		Expect(outage).To(HaveLostQuorum())
		snapshot := must(d.BackupFromSurvivor(ctx, outage))
		written := must(load.Stop(ctx))
		down := must(d.StopAll(ctx, outage))

		plan := must(d.Plan(snapshot, down, identity.FreshToken()))
		newCluster := must(d.Restore(ctx, plan))
		Expect(newCluster.ID()).To(And(Equal(plan.ClusterID), Not(Equal(old.ID()))))
		var verdict drill.Verdict = must(d.Verify(ctx, drill.Recovery{
			Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
		}))
		Expect(verdict).To(BeIntact())
		Expect(verdict.Outcome).To(Equal(drill.Intact))
	})
})

func open(ctx context.Context) *drill.Drill {
	GinkgoHelper()
	temp, id := GinkgoT().TempDir(), harness.NewRunID()
	state := filepath.Join(temp, "state")
	etcd, _, err := release.Parse(os.Getenv("ETCD_DRILL_ETCD"), "../..")
	Expect(err).NotTo(HaveOccurred())
	runtime := must(host.Open(ctx, host.Config{
		Choice: host.Choice(os.Getenv("ETCD_DRILL_RUNTIME")), Etcd: etcd, Linked: linked.Etcd(),
		CacheDir: filepath.Join(must(os.UserCacheDir()), "etcd-drill"),
	}))
	DeferCleanup(runtime.Close)
	spec := drill.DefaultSpec()
	spec.Keys, spec.Seed = 400, uint64(GinkgoRandomSeed())
	d, err := drill.Open(ctx, spec, drill.Options{
		Runtime: runtime, RunID: id, Folder: filepath.Join(temp, "drill"), StateDir: state,
		Worker: offline.Worker{Path: must(os.Executable()), Env: []string{asWorker + "=1"}},
	})
	DeferCleanup(func(ctx SpecContext) {
		Expect(d.Close(ctx)).To(Succeed())
		Expect(runtime.Left(ctx, id)).To(BeEmpty())
	})
	Expect(err).NotTo(HaveOccurred())
	return d
}

func must[T any](value T, err error) T {
	GinkgoHelper()
	Expect(err).NotTo(HaveOccurred())
	return value
}

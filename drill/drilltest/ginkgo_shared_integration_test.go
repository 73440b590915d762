//go:build integration

package drilltest_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

// describeCleanups adds the specs of runUserSuite that use their cluster after their body has ended.
func describeCleanups(spec drill.Spec) {
	ginkgo.Describe("an outer AfterEach", func() {
		var etcd *drilltest.Cluster
		ginkgo.AfterEach(func() { etcd.Member("m1") })
		ginkgo.Describe("around a container", ginkgo.Ordered, func() {
			ginkgo.BeforeAll(func(ctx ginkgo.SpecContext) {
				etcd = drilltest.Start(drilltest.WithContext(ctx, ginkgo.GinkgoTB()), spec)
			})
			ginkgo.It("ends", func() {})
		})
	})
	ginkgo.It("hangs in its own function", func(ctx ginkgo.SpecContext) {
		timed, expire := context.WithCancel(ctx)
		defer expire()
		etcd := drilltest.Start(drilltest.WithContext(timed, ginkgo.GinkgoTB()), spec)
		ginkgo.DeferOnFailure(func(ctx context.Context) {
			_, err := etcd.Member("m1").Health(ctx)
			fmt.Println("the member's error:", err)
		})
		etcd.UseBackup(func(ctx context.Context, _ clientv3.Config, _ string) error {
			expire()
			<-ctx.Done()
			return ctx.Err()
		})
		etcd.Backup()
	})
}

// describeSharedClusters adds the specs of runUserSuite whose cluster outlasts a spec or an attempt.
func describeSharedClusters(spec drill.Spec) {
	var etcd *drilltest.Cluster
	start := func(ctx ginkgo.SpecContext) {
		etcd = drilltest.Start(drilltest.WithContext(ctx, ginkgo.GinkgoTB()), spec)
	}
	loseData := func() {
		etcd.StartWorkload()
		etcd.Do("wipe: all")
	}
	isFirstAttempt := func() bool { return ginkgo.CurrentSpecReport().NumAttempts == 1 }
	lossy := func(name string, rest func()) {
		ginkgo.Describe("lossy "+name, ginkgo.Ordered, func() {
			ginkgo.BeforeAll(start)
			ginkgo.It("loses its data", loseData)
			rest()
		})
	}
	lossy("cleanup", func() { ginkgo.It("ends", func() {}) })
	lossy("finish", func() { ginkgo.It("ends", func() { etcd.Finish() }) })
	lossy("hidden", func() {
		ginkgo.It("finishes once", func() {
			if isFirstAttempt() {
				etcd.Finish()
			}
		})
		ginkgo.It("ends", func() {})
	})
	lossy("nested", func() {
		ginkgo.Describe("with a skipped container", func() {
			ginkgo.BeforeAll(func() { ginkgo.Skip("only at night") })
			ginkgo.It("starts", func() {})
			ginkgo.It("ends", func() {})
		})
	})
	lossy("blamed", func() { ginkgo.It("ends", func() { ginkgo.Fail("for its own reason") }) })
	ginkgo.Describe("lossy alone", func() {
		ginkgo.It("is skipped", func(ctx ginkgo.SpecContext) {
			start(ctx)
			etcd.UseBackup(func(context.Context, clientv3.Config, string) error { return nil }) // no step tests it
			ginkgo.Skip("only at night")
		})
	})
	describeCleanups(spec)
	ginkgo.Describe("lossy once", func() {
		ginkgo.BeforeEach(ginkgo.OncePerOrdered, start)
		ginkgo.Describe("per container", ginkgo.Ordered, func() { ginkgo.It("loses its data", loseData) })
	})
	ginkgo.Describe("lossy with a flaky cleanup", ginkgo.Ordered, func() {
		ginkgo.BeforeAll(start)
		ginkgo.It("loses its data", func() {
			if isFirstAttempt() {
				loseData()
				ginkgo.DeferCleanup(ginkgo.Fail, "flaky")
			}
		})
	})
	ginkgo.It("retries its own cluster", func(ctx ginkgo.SpecContext) {
		if start(ctx); isFirstAttempt() {
			loseData()
		}
	})
	ginkgo.Describe("continuing", ginkgo.Ordered, ginkgo.ContinueOnFailure, func() {
		ginkgo.BeforeAll(start)
		ginkgo.It("fails", func() { ginkgo.Fail("for its own reason") })
		ginkgo.It("ends", func() {})
	})
	if config, _ := ginkgo.GinkgoConfiguration(); slices.Contains(config.FocusStrings, "in the suite$") {
		ginkgo.BeforeSuite(start)
	}
	ginkgo.It("in the suite", func() { ginkgo.Fail("for its own reason") })
}

func TestNoRetryOrSkipHidesAFailedCluster(t *testing.T) {
	t.Parallel()
	testLossySuites(t, "cleanup", "nested")
}

func TestARerunOfTheFailuresRepeatsASharedClustersSpecs(t *testing.T) {
	t.Parallel()
	testRerun(t, "cleanup")
}

// testRerun requires that --focus-failures selects every spec of the named container.
func testRerun(t *testing.T, name string) {
	first := startUserSuite(t, "lossy "+name+" .*")
	first.end(1)
	rerun := startUserSuite(t, "lossy "+name+" .*", "-ginkgo.dry-run", "-ginkgo.focus-failures="+filepath.Join(first.output, "report.json"))
	rerun.g.Expect(rerun.end(0)).To(gomega.ContainSubstring("Ran 2 of"))
}

// testLossySuites requires that each named container fails its suite, although Ginkgo retries failed specs.
func testLossySuites(t *testing.T, names ...string) {
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startUserSuite(t, "lossy "+name+" .*", "-ginkgo.flake-attempts=2")
			s.g.Expect(s.end(1)).To(gomega.ContainSubstring("too many members have lost their data"))
		})
	}
}

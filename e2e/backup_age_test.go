//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

var _ = Describe("backup age", func() {
	It("misses the RPO for an old backup that was just downloaded", func(ctx SpecContext) {
		u := processUser()
		taken := time.Now().Add(-12 * time.Hour).Truncate(time.Second)
		file := u.put(taken.UTC().Format("etcd-20060102T150405Z.db"), must(os.ReadFile("../recovery/testdata/k3s-snapshot")))

		p := u.call("check", file, "--members", "1", "--rpo", "2h", "-w", "json")
		p.expectExit(ctx, 1)
		var summary report.Summary
		Expect(json.Unmarshal(p.Out.Contents(), &summary)).To(Succeed())
		result := summary.Drills[0]
		Expect(result.Backup.AgeSource).To(Equal("name"))
		Expect(result.Backup.AgeSince).To(BeTemporally("==", taken))
		Expect(*result.Targets[0].Measured).To(BeNumerically(">=", 12*time.Hour))
	})

	It("fails a directory whose daily backups have stopped", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		dir := filepath.Dir(tempPath("backups"))
		cluster, backup := startOwnCluster(ctx, "a")
		cluster.stop(ctx)
		for days := 90; days < 93; days++ {
			name := time.Now().AddDate(0, 0, -days).UTC().Format("etcd-20060102T150405Z.db")
			Expect(os.WriteFile(filepath.Join(dir, name), must(os.ReadFile(backup)), 0o600)).To(Succeed())
		}
		p := u.run("check", dir)
		p.expectExit(ctx, 1)
		Expect(p.report().Backup.Concerns).To(ConsistOf(HaveField("Kind", report.SeriesStopped)))
	})
})

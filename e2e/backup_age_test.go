package e2e

import (
	"encoding/json"
	"os"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

var _ = Describe("backup age", Label("cli", "etcd"), func() {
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
})

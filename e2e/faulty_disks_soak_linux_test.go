//go:build e2e && soak

package e2e

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("disk faults", Label("soak"), func() {
	It("reveal in containers that etcd does not sync its WAL", func(ctx SpecContext) {
		u := userWithDiskFaults(host.Docker)
		image := "etcd-drill-defect:" + strings.ToLower(filepath.Base(u.home))
		load := exec.CommandContext(ctx, "sh", "-c", `tar -chC "$0" . | docker import -c "ENV PATH=/ DEFECT=log-not-synced" - "$1"`,
			etcdWithDefects(ctx), image)
		Expect(load.Run()).To(Succeed())
		DeferCleanup(func(ctx SpecContext) { askEngine(ctx, "rmi", image) })
		p := u.run("rehearse", "--etcd", image, "--fault", "lose-power", "--lose", "all", "--recovery", "restart", "--keys", "800")
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Findings).To(ContainElement(findingOf("", wantFinding{verdict.Lost, readiness.ErrLostWAL.Error()})))
	})
})

// A test that times out dies of a panic, as a Go program does on SIGQUIT.
var _ = DescribeTable("disk faults leave nothing behind if a run ends while disks hang", Label("soak"), leavesNothingWhileDisksHang,
	Entry("in containers, by SIGKILL", host.Docker, syscall.SIGKILL, false),
	Entry("in containers, by Ctrl-C after the helper was killed", host.Docker, syscall.SIGINT, true),
	Entry("in containers, by Ctrl-C", host.Docker, syscall.SIGINT, false),
	Entry("in containers, by a crash", host.Docker, syscall.SIGQUIT, false),
	Entry("in local processes, by a crash", host.Process, syscall.SIGQUIT, false),
)

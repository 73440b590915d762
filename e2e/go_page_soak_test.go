//go:build e2e && soak

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
)

var _ = Describe("the Go test on a page", Label("soak"), func() {
	// A user's module can select newer libraries than go.mod does, and those can require a newer Go.
	It("passes with the newest Ginkgo, Gomega and testcontainers-go", func(ctx SpecContext) {
		requireEngine()
		dir := GinkgoT().TempDir()
		Expect(os.WriteFile(filepath.Join(dir, "recovery_test.go"), goBlock("../docs/ginkgo.md", "drill/drilltest"), 0o600)).To(Succeed())
		command := exec.CommandContext(ctx, "sh", "-exc", `
			go mod init example.com/recovery
			go mod edit -replace "github.com/etcd-drill/etcd-drill=$0"
			go mod tidy
			go get github.com/onsi/ginkgo/v2@latest github.com/onsi/gomega@latest github.com/testcontainers/testcontainers-go@latest
			go mod tidy
			exec go test -vet=off -ldflags='-s -w' -count=1`, absolute(".."))
		command.Dir = dir
		command.Env = append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0", "GOTOOLCHAIN=auto", "ETCD_DRILL_RUNTIME=docker")
		session := must(gexec.Start(command, GinkgoWriter, GinkgoWriter))
		Eventually(ctx, session).Should(gexec.Exit(0))
		Expect(string(session.Out.Contents())).To(ContainSubstring("Ran 1 of 1 Specs"))
	})
})

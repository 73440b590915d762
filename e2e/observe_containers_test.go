//go:build e2e

package e2e

import (
	"context"
	"os"
	"os/exec"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

var _ = Describe("observe of a cluster in externally managed containers", Label("nightly"), func() {
	It("verifies a restore by an independent script", func(ctx SpecContext) {
		requireEngine()
		image := newImage()
		makeImage(ctx, image)
		var addresses []string
		for range 3 {
			addresses = append(addresses, must(loopback.FreeAddress(ctx)))
		}
		script := func(ctx context.Context, action string) {
			GinkgoHelper()
			cmd := exec.CommandContext(ctx, "testdata/containers.sh", action)
			cmd.Env = append(os.Environ(), "IMAGE="+image, "NAME="+strings.ReplaceAll(image, ":", "-"), "ADDRESSES="+strings.Join(addresses, " "))
			cmd.Stdout = GinkgoWriter
			cmd.Stderr = GinkgoWriter
			Expect(cmd.Run()).To(Succeed())
		}
		DeferCleanup(func(ctx SpecContext) { script(ctx, "down") })
		script(ctx, "up")

		p := (&externalCluster{}).observe(ctx, newUser(), "http://"+strings.Join(addresses, ",http://"))
		script(ctx, "lose-and-restore")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("on 3 of 3 members, checksums match"))
	})
})

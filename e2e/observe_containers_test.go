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

var _ = Describe("observe of a cluster in containers of another tool", Label("cli", "etcd", "full"), func() {
	It("verifies what a script restores that knows nothing of the test", func(ctx SpecContext) {
		onEngine()
		image := newImage()
		command(ctx, "make", "-C", "..", "image", "IMAGE="+image)
		var addresses []string
		for range 3 {
			addresses = append(addresses, must(loopback.FreeAddress(ctx)))
		}
		script := func(ctx context.Context, what string) {
			GinkgoHelper()
			cmd := exec.CommandContext(ctx, "testdata/containers.sh", what)
			cmd.Env = append(os.Environ(), "IMAGE="+image, "NAME="+strings.ReplaceAll(image, ":", "-"), "ADDRESSES="+strings.Join(addresses, " "))
			cmd.Stdout, cmd.Stderr = GinkgoWriter, GinkgoWriter
			Expect(cmd.Run()).To(Succeed())
		}
		DeferCleanup(func(ctx SpecContext) { script(ctx, "down") })
		script(ctx, "up")

		p := (&foreign{}).observe(ctx, newUser(), "http://"+strings.Join(addresses, ",http://"))
		script(ctx, "lose-and-restore")
		p.ends(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("on 3 of 3 members, checksums match"))
	})
})

// Package operator tests how an operator recovers its etcd after losing quorum.
package operator

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
)

func TestOperator(t *testing.T) {
	RegisterFailHandler(Fail)
	RunSpecs(t, "operator")
}

var _ = Describe("the operator", func() {
	It("recovers etcd after losing quorum", func(ctx SpecContext) {
		observation, err := drill.Observe(ctx, drill.Observed{
			Endpoints: strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ","), // TLS and Login can also be set
			Folder:    filepath.Join("reports", time.Now().Format("150405")),
		})
		Expect(err).NotTo(HaveOccurred())
		DeferCleanup(observation.Close)

		// Your own test: take a backup, break the cluster, and wait until your operator has recovered it.
		breakAndRecover := func(ctx context.Context) error {
			cmd := exec.CommandContext(ctx, "sh", "-c", os.Getenv("BREAK_AND_RECOVER"))
			cmd.Stdout = GinkgoWriter
			cmd.Stderr = GinkgoWriter
			return cmd.Run()
		}
		Expect(observation.During(ctx, breakAndRecover)).To(BeIntact())
	}, SpecTimeout(10*time.Minute))
})

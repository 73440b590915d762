// Package operator tests how an operator recovers its etcd after the loss of a quorum.
package operator

import (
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
	It("recovers etcd after the loss of a quorum", func(ctx SpecContext) {
		observation, err := drill.Observe(ctx, drill.Observed{
			Endpoints: strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ","), // TLS and Login can also be set
			Folder:    filepath.Join("reports", time.Now().Format("150405")),
		})
		Expect(err).NotTo(HaveOccurred())
		DeferCleanup(observation.Close)
		Expect(observation.Ready(ctx)).To(Succeed())

		// Your own test: save a backup, break the cluster, and wait until your operator has recovered it.
		output, err := exec.CommandContext(ctx, "sh", "-c", os.Getenv("BREAK_AND_RECOVER")).CombinedOutput()
		Expect(err).NotTo(HaveOccurred(), string(output))

		Expect(observation.Verdict(ctx)).To(BeIntact())
	}, SpecTimeout(10*time.Minute))
})

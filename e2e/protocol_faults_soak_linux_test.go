//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/harness/host"
)

var _ = DescribeTable("an idle application meets every fault that the runtime supports", Label("soak"), meetsEveryFault,
	Entry("in local processes", host.Process, false),
	Entry("in containers with TLS", host.Docker, true),
	Entry("in containers", host.Docker, false),
)

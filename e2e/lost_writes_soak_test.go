//go:build e2e && soak

package e2e

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/sys/userdir"
)

var _ = DescribeTable("the search for lost writes objects to no undamaged database in a longer life", Label("soak"),
	func(ctx SpecContext, version string) {
		expectNoObjections(ctx, must(release.Build(ctx, release.Request{Version: version, CacheDir: must(userdir.Cache())})).Etcd, 3)
	},
	Entry("etcd 3.5", "3.5"),
	Entry("etcd 3.6", "3.6"),
)

//go:build e2e && soak

package e2e

import (
	"os"

	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

var _ = Describe("an external module", Label("soak"), Ordered, ContinueOnFailure, func() {
	var module consumer
	BeforeAll(func(ctx SpecContext) { module = buildConsumer(ctx) })

	DescribeTable("has exactly the faults that the manual lists, and every kind of rehearsal",
		func(ctx SpecContext, runtime host.Choice, asNobody bool) {
			if runtime == host.Docker {
				requireEngine()
			}
			tested := module
			if asNobody {
				tested = module.asNobody(runtime)
			}
			tested.runOn(ctx, runtime)
		},
		Entry("in containers", host.Docker, false),
		Entry("in containers, without privileges", host.Docker, true),
		Entry("as local processes, without privileges", host.Process, true),
	)
})

// asNobody returns the consumer for a user whose only privilege is access to the runtime.
func (c consumer) asNobody(runtime host.Choice) consumer {
	GinkgoHelper()
	needs.Root(GinkgoT())
	var groups []uint32
	if runtime == host.Docker {
		_, group := engineSocket()
		groups = append(groups, group)
	}
	u := newNobody(groups...)
	c.env = append(u.env, "PATH="+os.Getenv("PATH"), "DOCKER_HOST="+os.Getenv("DOCKER_HOST"), "ETCD_DRILL_RUNTIME="+string(runtime))
	c.as = u.as
	return c
}

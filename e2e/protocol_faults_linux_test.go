//go:build e2e

package e2e

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
)

// meetsEveryFault injects and heals every fault that the runtime supports.
func meetsEveryFault(ctx SpecContext, choice host.Choice, useTLS bool) {
	names := slices.DeleteFunc(faults.Names(), func(name string) bool {
		return name == "lose-node" || name == "lossy-network" && choice == host.Process || name == "expire-cert" && !useTLS
	})
	args := []string{"--fault", strings.Join(names, ",")}
	if useTLS {
		args = append(args, "--tls")
	}
	c := userWithDiskFaults(choice).serve(args...)
	first := c.started(ctx)
	must(connect(first, first.Endpoints["m1"]).Put(ctx, "key", strings.Repeat("v", 100))) // damage-values needs a value
	options := map[string]string{"slow-disk": "delay: 200ms", "slow-network": "delay: 100ms", "lossy-network": "loss: 5%"}
	for _, name := range names {
		steps := []string{name + ": follower"}
		if option, found := options[name]; found {
			steps = append(steps, name+": {members: leader, "+option+"}")
		}
		remedy := "heal: "
		if must(faults.Parse(name, faults.All)).Traits().Destroys {
			remedy = "replace: "
		}
		for _, step := range steps {
			By(step)
			victims := c.do(ctx, step).Members
			Expect(victims).To(HaveLen(1))
			endpoints := c.do(ctx, remedy+victims[0]).Endpoints
			// A member that has caught up through a snapshot rejects writes until the next Raft entry. This write changes no key.
			must(connect(first, endpoints[victims[0]]).Delete(ctx, "absent"))
		}
	}
	c.finish(ctx)
}

var _ = Describe("an idle application", Label("nightly"), func() {
	DescribeTable("meets every fault that the runtime supports", meetsEveryFault,
		Entry("in local processes with TLS", host.Process, true),
	)
})

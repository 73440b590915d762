//go:build e2e && soak

package e2e

import (
	"os/exec"
	"runtime"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("rehearse --app with Patroni", Label("soak"), func() {
	rehearse := func(args ...string) *invocation {
		if _, err := exec.LookPath("patroni"); err != nil || runtime.GOOS != "linux" {
			needs.Missing(GinkgoT(), "Patroni and PostgreSQL on Linux; run .ci/install patroni")
		}
		u := newUser()
		u.env = append(u.env, "PG_ADDRESS="+loopback.Any().String())
		return u.run("rehearse", append([]string{"--app", exampleApp("patroni.sh"), "--app-timeout", "2m"}, args...)...)
	}

	It("loses committed rows after the restore of an earlier snapshot", func(ctx SpecContext) {
		p := rehearse()
		p.expectExit(ctx, 1)
		Expect(p.report().Verdict.Outcome).To(Equal(verdict.Intact))
		Expect(p.report().Application.Leased.Changed.Keys).To(ContainElement(ledger.Key("/service/pg/leader")))
		Expect(string(p.Err.Contents())).To(ContainSubstring("the primary p0 has 0 of 20 committed rows"))
		p.expectNothingLeft(ctx)
	})

	It("keeps them after a replay", func(ctx SpecContext) {
		p := rehearse("--recovery", "replay")
		p.expectExit(ctx, 0)
		p.expectNothingLeft(ctx)
	})
})

//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

var _ = Describe("observe with a member that serves as an empty cluster of its own", func() {
	// serveEmpty defines a function that restarts a member without its data, and lets it acknowledge a write.
	const serveEmpty = `serve_empty() { stop "$1"; rm -r "$1.etcd"; (members=$1; start "$1"); put "$1" /lost; }; `
	// overlap lets member c serve while the other members acknowledge the workload's writes. The probes see both many times. If c
	// were the leader, it could serve before the others do again, and would end the workload like a restored cluster.
	const overlap = serveEmpty + `until etcdctl --endpoints "$(client a),$(client b),$(client c)" move-leader "$(id_of a)"; do sleep 0.2; done
		serve_empty c; on a watch --prefix etcd-drill/observe/ | head -n 360 >/dev/null; `

	It("fails if the original cluster continues", func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observeCommand(f.urls(), overlap+"stop c; remove c; add c; put c /mine")
		p.expectExit(ctx, 1)
		Expect(os.Remove(filepath.Join(p.out, "verdict.json"))).To(Succeed())
		Expect(drill.Judge(p.out)).To(BeDamaged(WithFinding(verdict.Split, "")))
	})

	It("passes with a note if a restore replaces both", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observeCommand(f.urls(), "on a snapshot save snapshot.db; "+overlap+"serve_empty b; serve_empty a; "+
			"stop a b c; token=new; restore snapshot.db a b c; start a b c", "--require-restore")
		p.expectExit(ctx, 0)
		Expect(p.report().Notes).To(ContainElement(ContainSubstring(f.url("c"))))
	})
})

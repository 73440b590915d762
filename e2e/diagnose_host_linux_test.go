package e2e

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/datadir"
	"github.com/etcd-drill/etcd-drill/internal/diagnose"
)

var _ = Describe("diagnose", Label("cli", "etcd"), func() {
	It("has no verdict on a wiped host whose settings list no other member", Label("condition:unknown"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		o.hosts[0].crash(ctx)
		wipeData(o.hosts[0])
		Expect(o.diagnose(ctx, "a", "etcd-drill diagnose").Condition).To(Equal(diagnose.Unknown))
	})

	It("reports a setting that would remove the other members", Label("condition:settings"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b"))
		a := o.hosts[0]
		a.systemctl("stop")
		a.set("ETCD_FORCE_NEW_CLUSTER=true")
		d := o.diagnose(ctx, "a", "etcd-drill diagnose")
		Expect(d.Condition).To(Equal(diagnose.BadSettings))
		Expect(d.Steps).To(HaveEach(HaveField("Script", Not(ContainSubstring("systemctl start")))))
	})

	It("reports an interrupted restore", Label("condition:unfinished-restore"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		a := o.hosts[0]
		a.systemctl("stop")
		a.exits(ctx, 0, o.backup)
		a.systemctl("stop")
		a.rewindJournal(datadir.Exchanging)
		Expect(o.diagnose(ctx, "a", "etcd-drill diagnose").Condition).To(Equal(diagnose.UnfinishedRestore))
	})

	It("reports a restore that has reached only one host", Label("condition:split"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		a, b := o.hosts[0], o.hosts[1]
		a.systemctl("stop")
		b.systemctl("stop")
		a.exits(ctx, 0, o.backup)
		a.systemctl("start")
		Eventually(ctx, func() diagnose.Condition { return o.diagnose(ctx, "c", "etcd-drill diagnose").Condition }).
			Should(Equal(diagnose.Split))
	})
})

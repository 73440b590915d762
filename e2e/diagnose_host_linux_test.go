//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ops/datadir"
	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

var _ = Describe("diagnose", func() {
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

	It("finishes a replacement that has stopped before the promotion", Label("condition:member-joining"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		a := o.hosts[0]
		a.crash(ctx)
		wipeData(a)
		var d diagnose.Diagnosis
		expect := func(want diagnose.Condition) {
			GinkgoHelper()
			Eventually(ctx, func() diagnose.Condition {
				d = o.diagnose(ctx, "a", plainDiagnose)
				return d.Condition
			}).Should(Equal(want))
		}
		expect(diagnose.MemberLost)
		script := d.Steps[0].Script
		Expect(o.paste(ctx, "a", strings.Replace(script, "repeat joined", "exit", 1))).To(BeTrue())
		expect(diagnose.MemberJoining)
		Expect(o.paste(ctx, "a", script)).To(BeFalse(), "the replacement must not start over")
		o.recover(ctx, "a")
		Expect(a.isLearner(ctx)).To(BeFalse())
	})

	It("notices that the data directory of a running member has been deleted", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		wipeData(o.hosts[0])
		d := o.diagnose(ctx, "a", plainDiagnose)
		Expect(d.Condition).To(Equal(diagnose.BadSettings))
		Expect(d.Steps[0].Script).To(ContainSubstring("snapshot save"))
	})

	It("keeps backup from saving a different etcd that has the member's ports", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		a := o.hosts[0]
		a.systemctl("stop")
		a.startStray(ctx)
		Expect(o.diagnose(ctx, "a", plainDiagnose).Occupied).To(ContainElement(a.clientURL))
		a.call("backup", "backups", "--manifest-dir", "none").expectExit(ctx, 2)
		Expect(filepath.Glob(filepath.Join(a.home, "backups", "*.db*"))).To(BeEmpty())
	})

	It("contacts no address in the files that --data-dir specifies", Label("nightly"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b"))
		o.hosts[0].systemctl("stop")
		d := o.diagnose(ctx, "a", "etcd-drill diagnose --data-dir "+o.hosts[0].dataDir)
		Expect(d.Members).To(HaveExactElements(HaveField("State", diagnose.Stopped), HaveField("State", diagnose.Unchecked)))
		d = o.diagnose(ctx, "a", "etcd-drill diagnose --data-dir "+o.hosts[0].dataDir+" "+o.hosts[1].clientURL)
		Expect(d.Members).To(HaveExactElements(HaveField("State", diagnose.Stopped), HaveField("State", diagnose.NoQuorum)))
	})

	It("replaces a wiped member of which only the directory is known", Label("nightly"), func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		a := o.hosts[0]
		a.crash(ctx)
		Expect(os.RemoveAll(filepath.Join(a.dataDir, "member"))).To(Succeed())
		command := "etcd-drill diagnose --data-dir " + a.dataDir + " " + o.hosts[1].clientURL
		var d diagnose.Diagnosis
		Eventually(ctx, func(g Gomega) {
			script := alternative(o.diagnose(ctx, "a", command), "it belongs to a").Script
			g.Expect(script).NotTo(BeEmpty()) // a busy machine can be too slow to read the directory
			d = o.diagnose(ctx, "a", script)
			g.Expect(d.Condition).To(Equal(diagnose.MemberLost))
		}).Should(Succeed())
		Expect(o.paste(ctx, "a", d.Steps[0].Script)).To(BeTrue())
		a.set("ETCD_INITIAL_CLUSTER_STATE=existing")
		Eventually(ctx, func() diagnose.Condition {
			a.systemctl("start") // it exits if a peer has not applied the change yet
			d = o.diagnose(ctx, "a", command)
			return d.Condition
		}).Should(Equal(diagnose.MemberJoining))
		Expect(o.paste(ctx, "a", d.Steps[0].Script)).To(BeTrue())
		o.recover(ctx, "a")
		Expect(a.isLearner(ctx)).To(BeFalse())
	})

	It("recovers a Docker volume as the manual says", Label("nightly"), func(ctx SpecContext) {
		requireEngine()
		needs.Root(GinkgoT())
		a := newOwnCluster(ctx, "http", "a")[0]
		sh := a.shell()
		volume := "etcd-drill-" + harness.NewRunID()
		a.dataDir = strings.TrimSpace(must(sh.run(ctx, "docker volume inspect -f '{{.Mountpoint}}' $(docker volume create "+volume+")")))
		DeferCleanup(func(ctx SpecContext) { must(sh.run(ctx, "docker volume rm "+volume)) })
		if _, err := os.Stat(a.dataDir); err != nil {
			needs.Missing(GinkgoT(), "a container engine that keeps its volumes on this host")
		}
		a.start()
		a.write(ctx, "kept")
		ownCluster{a}.stop(ctx)
		Expect(os.WriteFile(filepath.Join(a.dataDir, "member/snap/db"), []byte("destroyed"), 0o600)).To(Succeed())

		command := submatches(`(?m)^(dir=.*docker volume.*\n.*)$`, must(os.ReadFile("../docs/diagnose.md")))[0]
		out := must(sh.run(ctx, strings.ReplaceAll(command, "myproject_etcd-data", volume)+"; test $? = 1"))
		steps := out[strings.Index(out, "\n#"):]
		must(sh.run(ctx, strings.ReplaceAll(steps, "etcd-drill restore ", "etcd-drill restore --yes ")))
		a.start()
		ownCluster{a}.expectKeys(ctx, "kept")
		a.kill()
	})
})

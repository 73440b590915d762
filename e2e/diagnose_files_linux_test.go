//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
)

// inPod returns the diagnose command as it runs in a member's pod, which has etcd's variables but no systemd.
func inPod(h *unitNode) string {
	return "set -a; . " + h.envFile() + "; etcd-drill diagnose --unit none"
}

// restoreByHand restores the backup with etcdutl and further flags. The default token gives the member the IDs that it has had.
func (o *outage) restoreByHand(ctx context.Context, h *unitNode, flags ...string) {
	GinkgoHelper()
	wipeData(h)
	must(o.shells[h.name].run(ctx, strings.Join(append([]string{"etcd-drill etcdutl snapshot restore", o.backup, "--name", h.name,
		"--data-dir", h.dataDir, "--initial-cluster", o.cluster.memberList(), "--initial-advertise-peer-urls", h.peerURL}, flags...), " ")))
}

var _ = Describe("diagnose of a member's files", Label("nightly"), func() {
	It("saves the data of a pod whose files have been replaced", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		a := o.hosts[0]
		Expect(o.diagnose(ctx, "a", inPod(a)).Condition).To(Equal(diagnose.Healthy))
		o.restoreByHand(ctx, a)
		Expect(o.diagnose(ctx, "a", "etcd-drill diagnose --data-dir "+a.dataDir+" "+a.clientURL).Condition).To(Equal(diagnose.BadSettings))
		d := o.diagnose(ctx, "a", inPod(a))
		Expect(d.Condition).To(Equal(diagnose.BadSettings))
		variables := "set -a; . " + a.envFile() + "\n"
		Expect(o.paste(ctx, "a", variables+d.Steps[0].Script)).To(BeTrue())
		o.underLoad(ctx, func() {})
		Expect(o.paste(ctx, "a", variables+alternative(d, "stop all clients").Script)).To(BeTrue())
		a.systemctl("stop")
		a.systemctl("start")
		o.expectLoss(ctx, nothing)
		Expect(o.diagnose(ctx, "a", inPod(a)).Condition).To(Equal(diagnose.Healthy))
	})

	DescribeTable("replaces one member", func(ctx SpecContext, change func(context.Context, *outage, *unitNode)) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		o.underLoad(ctx, func() {})
		change(ctx, o, o.hosts[0])
		if o.hosts[0].isRunning() {
			Expect(o.diagnose(ctx, "a", inPod(o.hosts[0])).Condition).To(Equal(diagnose.BadSettings))
			Expect(o.paste(ctx, "a", alternative(o.diagnose(ctx, "a", plainDiagnose), "set the files here aside").Script)).To(BeTrue())
		}
		o.recover(ctx, "a")
		Expect(o.seen).To(ContainElement(diagnose.MemberLost))
		Expect(o.transcript.String()).NotTo(ContainSubstring("Start it."))
		o.expectLoss(ctx, nothingWithoutRestore)
	},
		Entry("whose database has been replaced while it runs", func(_ context.Context, o *outage, h *unitNode) {
			Expect(os.Remove(filepath.Join(h.dataDir, "member/snap/db"))).To(Succeed())
			h.put("data/member/snap/db", must(os.ReadFile(o.backup)))
		}),
		Entry("whose WAL has been deleted while it runs", func(_ context.Context, _ *outage, h *unitNode) {
			Expect(os.RemoveAll(filepath.Join(h.dataDir, "member/wal"))).To(Succeed())
		}),
		Entry("whose directory has been moved while it runs", func(_ context.Context, _ *outage, h *unitNode) {
			Expect(os.Rename(h.dataDir, h.dataDir+".bak")).To(Succeed())
		}),
		Entry("that has been stopped and restored with its old IDs", func(ctx context.Context, o *outage, h *unitNode) {
			h.systemctl("stop")
			o.restoreByHand(ctx, h)
		}),
	)

	It("restores a cluster whose files have all been replaced", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a", "b", "c"))
		o.underLoad(ctx, func() {})
		for _, h := range o.hosts {
			o.restoreByHand(ctx, h)
		}
		Expect(o.paste(ctx, "a", alternative(o.diagnose(ctx, "a", plainDiagnose), "stop all clients").Script)).To(BeTrue())
		o.recover(ctx, "a")
		o.expectLoss(ctx, nothing)
	})

	It("moves snap and wal into the member directory", func(ctx SpecContext) {
		o := startOutage(ctx, newOwnCluster(ctx, "http", "a"))
		a := o.hosts[0]
		o.underLoad(ctx, func() {})
		a.systemctl("stop")
		for _, name := range []string{"snap", "wal"} {
			Expect(os.Rename(filepath.Join(a.dataDir, "member", name), filepath.Join(a.dataDir, name))).To(Succeed())
		}
		Expect(o.diagnose(ctx, "a", "etcd-drill diagnose --data-dir "+a.dataDir).Condition).To(Equal(diagnose.BadSettings))
		o.recover(ctx, "a")
		o.expectLoss(ctx, nothingWithoutRestore)
	})

	It("clears the alarm of an embedded member that has exited", func(ctx SpecContext) {
		cluster := newOwnCluster(ctx, "http", "a")
		a := cluster[0]
		a.flags = append(a.flags, "--backend-batch-interval=1h") // the alarm reaches only the WAL
		o := startOutage(ctx, cluster)
		client := a.client(ctx)
		must(pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
			Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE, MemberID: must(client.Get(ctx, "first")).Header.MemberId,
		}))
		o.hosts[0].crash(ctx)
		onlyFiles := "etcd-drill diagnose --data-dir " + a.dataDir
		d := o.diagnose(ctx, "a", onlyFiles)
		Expect(d.Alarms).To(ConsistOf("NOSPACE"))

		a.flags = strings.Fields(alternative(d, "standalone etcd").Script)[1:]
		a.start() // with the test's ports instead of the default ones
		cluster.expectKeys(ctx, "first", "ready")
		d = o.diagnose(ctx, "a", strings.Replace(alternative(d, "While that etcd").Script, "http://localhost:2379", a.clientURL, 1))
		Expect(o.paste(ctx, "a", d.Steps[0].Script)).To(BeTrue())
		a.write(ctx, "later")
		a.kill()
		Expect(o.diagnose(ctx, "a", onlyFiles).Alarms).To(BeEmpty())
	})
})

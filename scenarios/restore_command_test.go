package scenarios_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// etcd-drill restore uses its embedded etcdutl regardless of the server's version. The wrong etcdutl can produce data that works until
// the next upgrade, so the restored cluster is upgraded through every later version.
//
// Steps do not suffice, because they neither run that command nor upgrade a cluster.
var _ = Describe("etcd-drill restore with its embedded etcdutl", Label(
	"etcd", "disaster:back-on-another-version", "via:snapshot", "size:3", "nightly",
), func() {
	DescribeTable("restores a cluster that has all data and can be upgraded",
		func(ctx SpecContext, versions ...string) {
			skipUnlessProcesses()
			d := openDrill(ctx, drill.Spec{Members: 3, Fault: "kill", Lose: faults.All})

			By("starting the cluster")
			cluster := must(d.Start(ctx))
			Eventually(ctx, versionOf(cluster)).Should(Equal(versions[0] + ".0"))

			By("saving a snapshot under load")
			load := must(d.StartLoad(ctx, cluster, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())
			source := must(d.Backup(ctx, cluster))
			Expect(load.AwaitMore(ctx, 100)).To(Succeed())
			must(load.Stop(ctx))
			Expect(awaitApplied(ctx, cluster)).To(Succeed())
			want := keyspaceOf(ctx, cluster.Members()[0], source.RestorePoint)
			Expect(want).To(HaveLen(int(source.Keys)))

			By("restoring every member")
			stopMembers(ctx, cluster)
			layout := restoreWithCommand(ctx, cluster, source.Path)

			for i, version := range versions {
				By("starting the restored members on etcd " + version)
				disks := map[string]harness.Disk{}
				for _, m := range cluster.Members() {
					disks[m.Name()] = m.Disk()
				}
				cluster = must(harness.Prepare(ctx, cluster.Site(), harness.ClusterSpec{
					Layout: layout, Disks: disks, Etcd: version, Generation: firstSeriesGeneration + i,
					Args: []string{"--snapshot-count=5"}, // the next version starts from a Raft snapshot that this version wrote
				}))
				Expect(cluster.Start(ctx)).To(Succeed())
				Expect(cluster.AwaitReady(ctx, timeout)).To(Succeed())
				Eventually(ctx, versionOf(cluster)).Should(Equal(version + ".0"))
				if version != "3.5" { // etcd 3.5 has no storage version
					Eventually(ctx, storageOf(cluster)).Should(Equal(version + ".0"))
				}
				Expect(namesOf(ctx, cluster)).To(ConsistOf(layout.Names()))
				for _, m := range cluster.Members() {
					Expect(keyspaceOf(ctx, m, 0)).To(Equal(want), "keys of %s", m.Name())
					writeAndDelete(ctx, m)
				}
				stopMembers(ctx, cluster)
			}
		},
		Entry("on etcd 3.5", Label("version:3.5"), "3.5", "3.6", "3.7"),
		Entry("on etcd 3.6", Label("version:3.6"), "3.6", "3.7"),
		Entry("on etcd 3.7", Label("version:3.7"), "3.7", "3.7"), // there is no later version yet, so it is restarted
	)
})

// restoreWithCommand runs etcd-drill restore for each member, as an operator would, and returns the restored cluster's layout.
func restoreWithCommand(ctx context.Context, cluster *harness.Cluster, backup string) harness.Layout {
	GinkgoHelper()
	DeferCleanup(gexec.CleanupBuildArtifacts)
	program := must(gexec.Build("github.com/etcd-drill/etcd-drill/cmd/etcd-drill", "-trimpath", "-ldflags=-s -w"))
	var plan []string // the flag and its value, once the first member has printed them
	for _, m := range cluster.Members() {
		local, _ := m.Local()
		args := []string{"restore", backup, "--manifest-dir=none", "--yes", "--name", m.Name(), "--data-dir", local.DataDir}
		cmd := exec.CommandContext(ctx, program, append(args, plan...)...)
		cmd.Env = []string{} // ETCD_DRILL_ETCD must not select a different etcdutl
		cmd.Stderr = GinkgoWriter
		line := strings.Fields(string(must(cmd.Output())))
		if plan == nil {
			Expect(line).To(ContainElement("--plan"))
			plan = line[slices.Index(line, "--plan"):][:2]
		}
	}
	return harness.Layout{Seats: cluster.Layout().Seats, Token: identity.Token("drill-" + plan[1])}
}

func stopMembers(ctx context.Context, cluster *harness.Cluster) {
	GinkgoHelper()
	for _, m := range cluster.Members() {
		must(m.Stop(ctx, timeout))
	}
}

// keyspaceOf returns a description of each key that a member has at a revision. Revision 0 is the current one.
func keyspaceOf(ctx context.Context, m *harness.Member, revision int64) (keys []string) {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // a close error does not affect the test
	for _, kv := range must(client.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))).Kvs {
		keys = append(keys, fmt.Sprintf("%q %x %d %d %d %d", kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease))
	}
	return keys
}

// writeAndDelete checks that a member accepts writes, and leaves the keys as they were.
func writeAndDelete(ctx context.Context, m *harness.Member) {
	GinkgoHelper()
	client := must(m.Dial(ctx, harness.Patient))
	defer client.Close() //nolint:errcheck // a close error does not affect the test
	must(client.Put(ctx, "written", m.Name()))
	must(client.Delete(ctx, "written"))
}

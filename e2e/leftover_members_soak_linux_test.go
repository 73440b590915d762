//go:build e2e && soak

package e2e

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/ops/restore"
)

// startForcedCluster returns the members a, b and c on etcd 3.5.21. The cluster was forced from a, whose database still lists one of the
// former members gone1 and gone2. If the database is ahead of the WAL's commit index at the crash, etcd takes the first removal for an
// entry that it has already applied.
func startForcedCluster(ctx context.Context) *outage {
	GinkgoHelper()
	const version = "3.5.21"
	former := newOwnCluster(ctx, "http", "a", "gone1", "gone2")
	for _, n := range former {
		n.install(ctx, version)
	}
	former.start()
	for _, n := range former {
		n.write(ctx, "ready") // every member has published its name
	}
	former.moveLeaderTo(ctx, former[0]) // a slow follower can receive an entry together with its commit, and then writes both to its WAL
	client := former[0].client(ctx)
	must(client.Delete(ctx, "missing"))                                  // the forced cluster overwrites this entry
	Expect(fetch.Save(ctx, client, tempPath("unused.db"))).To(Succeed()) // commits the database
	for _, n := range former {
		n.running.Signal(syscall.SIGKILL)
	}
	for _, n := range former {
		n.kill()
	}

	o := newOutage(ownCluster{former[0]})
	a := o.addHost(former[0])
	a.set("ETCD_FORCE_NEW_CLUSTER=true")
	a.systemctl("start")
	a.awaitWrite(ctx)
	a.set("ETCD_FORCE_NEW_CLUSTER=false")
	a.upgrade(ctx, version)
	client = a.client(ctx)
	for _, n := range newOwnCluster(ctx, "http", "b", "c") {
		var id uint64
		Eventually(ctx, func() error {
			response, err := client.MemberAddAsLearner(ctx, []string{n.peerURL})
			if err == nil {
				id = response.Member.ID
			}
			return err
		}).WithPolling(time.Second).Should(Succeed())
		o.cluster = append(o.cluster, n)
		n.flags = []string{"--initial-cluster=" + o.cluster.memberList(), "--initial-cluster-state=existing"}
		n.install(ctx, version)
		h := o.addHost(n)
		h.systemctl("start")
		Eventually(ctx, func() error {
			_, err := client.MemberPromote(ctx, id)
			return err
		}).WithPolling(time.Second).Should(Succeed())
		h.awaitWrite(ctx)
	}
	o.underLoad(ctx, func() {})
	a.awaitWrite(ctx) // it has applied every acknowledged write
	return o
}

// moveLeaderTo makes the node the leader.
func (c ownCluster) moveLeaderTo(ctx context.Context, leader *ownNode) {
	GinkgoHelper()
	id := must(leader.client(ctx).Status(ctx, leader.clientURL)).Header.MemberId
	var clients []*clientv3.Client
	for _, n := range c {
		clients = append(clients, n.client(ctx))
	}
	Eventually(ctx, func() (err error) {
		for _, client := range clients { // only the current leader accepts the request
			if _, err = client.MoveLeader(ctx, id); err == nil {
				break
			}
		}
		return err
	}).Should(Succeed())
}

var _ = Describe("a leftover member of a forced cluster", Label("soak"), func() {
	It("is omitted by the flags that restore prints", func(ctx SpecContext) {
		o := startForcedCluster(ctx)
		o.saveBackup(ctx)
		for _, h := range o.hosts {
			h.systemctl("stop")
		}
		a := o.hosts[0]
		var refusal []byte
		a.expectNoChange(func() { refusal = a.exits(ctx, 2, o.backup, "--unit", "etcd").Err.Contents() })
		Expect(string(refusal)).To(And(ContainSubstring(restore.ErrNoMembers.Error()), MatchRegexp(`includes\s+gone[12]`)))
		flags := submatches("that\\s+is\\s+`([^`]+)`", refusal)
		Expect(flags).To(HaveLen(1))

		line := a.exits(ctx, 0, append([]string{o.backup, "--unit", "etcd"}, strings.Fields(flags[0])...)...).line()
		for _, h := range o.hosts[1:] {
			h.exits(ctx, 0, line...)
		}
		o.expectKeysOnEveryHost(ctx)
	})

	It("is removed on etcd 3.7", func(ctx SpecContext) {
		o := startForcedCluster(ctx)
		for _, version := range []string{"3.6", "3.7"} {
			for _, h := range o.hosts {
				h.upgrade(ctx, version)
			}
		}
		o.recover(ctx, "a")
		Expect(o.transcript.String()).To(ContainSubstring("the cluster does not have gone"))
		Expect(must(o.hosts[0].client(ctx).MemberList(ctx)).Members).To(HaveLen(3))
		o.expectLoss(ctx, nothingWithoutRestore)
	})

	It("is dropped by the script that diagnose prints instead of its removal", func(ctx SpecContext) {
		o := startForcedCluster(ctx)
		for _, h := range o.hosts {
			h.upgrade(ctx, "3.6")
		}
		listed := must(o.hosts[0].client(ctx).MemberList(ctx)).Members
		listed = slices.DeleteFunc(listed, func(m *pb.Member) bool { return !strings.HasPrefix(m.Name, "gone") })
		Expect(listed).To(HaveLen(1), "etcd 3.6 should list a leftover member")
		leftover := listed[0].Name

		var d diagnose.Diagnosis
		for _, command := range []string{plainDiagnose, plainDiagnose + " --lost " + leftover} {
			d = o.diagnose(ctx, "a", command)
			Expect(d.Notes).To(ContainElement(ContainSubstring("the cluster does not have " + leftover)))
			Expect(d.Steps).NotTo(ContainElement(HaveField("Script", ContainSubstring("member remove"))))
		}
		script := alternative(d, "To correct the list").Script
		Expect(script).NotTo(BeEmpty())
		Expect(o.paste(ctx, "a", script)).To(BeTrue())
		o.expectKeysOnEveryHost(ctx)
		for _, h := range o.hosts {
			Eventually(ctx, func() diagnose.Condition { return o.diagnose(ctx, h.name, plainDiagnose).Condition }).
				Should(Equal(diagnose.Healthy))
		}
	})
})

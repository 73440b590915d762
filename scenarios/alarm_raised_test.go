package scenarios_test

import (
	"context"
	"errors"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// An alarm blocks all writes before the quorum is killed. The snapshot stores the alarm under the ID of an old member, so the restored
// cluster starts with the alarm even if its cause has been fixed.
var _ = Describe("quorum killed, alarm raised", Label("etcd", "disaster:quorum-killed-alarmed", "size:3"), func() {
	type alarm struct {
		oldArgs, newArgs []string
		raise            func(ctx context.Context, cluster *harness.Cluster) error
		wantErr          error
	}
	DescribeTable("the restored cluster serves reads, and rejects writes until the alarm is disarmed",
		func(ctx SpecContext, a alarm) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.Quorum, Source: recovery.SavedSnapshot, Backup: drill.After,
			}, a.oldArgs...)

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())
			Expect(a.raise(ctx, old)).To(Succeed())
			for _, m := range old.Members() {
				Expect(awaitAlarm(ctx, m)).To(Succeed())
			}

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.Quorum)))
			Expect(outage).To(HaveLostQuorum())

			By("saving a snapshot from a survivor")
			snapshot := must(d.BackupFromSurvivor(ctx, outage))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			down := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan := must(d.Plan(snapshot, down, identity.FreshToken()))

			By("restoring the cluster")
			newCluster := must(d.Restore(ctx, plan, drill.WithNewArgs(a.newArgs...),
				drill.BeforeFirstWrite(func(ctx context.Context, newCluster *drill.RestoredCluster) error {
					for _, m := range newCluster.Members() {
						Expect(put(ctx, m, "refused", 1)).To(MatchError(a.wantErr), "%s should reject writes although the cause of the alarm is gone",
							m.Name())
						Expect(countKeys(ctx, m, "refused")).To(BeZero())
					}
					return d.Disarm(ctx, newCluster)
				})))
			Expect(newCluster.Disarmed).To(HaveEach(HaveField("Member", BeElementOf(memberIDs(old)))),
				"the alarm should have the ID of an old member")

			By("verifying the data")
			verdict := must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: snapshot, Outage: outage, Down: down, Plan: plan, Restored: newCluster,
			}))
			Expect(verdict).To(BeIntact())
			Expect(verdict.Hazards).To(ContainElement(HaveField("Text", ContainSubstring("alarm is disarmed"))))
		},
		Entry("NOSPACE, restored with a larger quota",
			Label("via:larger-quota", "issue:etcd#9992", "issue:etcd#17318"), alarm{
				oldArgs: []string{"--quota-backend-bytes=2097152"},
				newArgs: []string{"--quota-backend-bytes=67108864"},
				raise:   func(context.Context, *harness.Cluster) error { return nil }, // the workload exceeds the quota
				wantErr: rpctypes.ErrNoSpace,
			}),
		Entry("CORRUPT", Label("via:snapshot"), alarm{
			raise: raiseCorrupt, wantErr: rpctypes.ErrCorrupt,
		}),
	)
})

// awaitAlarm waits until the member reports an alarm.
func awaitAlarm(ctx context.Context, m *harness.Member) error {
	probe, err := m.Probe(ctx)
	if err != nil {
		return err
	}
	defer probe.Close()
	return await.Until(ctx, await.Condition{Name: "an alarm"}, func(ctx context.Context) error {
		raised, err := probe.Client().AlarmList(ctx)
		if err == nil && len(raised.Alarms) == 0 {
			err = errors.New("no alarm is raised")
		}
		return err
	})
}

// raiseCorrupt raises a CORRUPT alarm for the first member. etcd accepts this request from any client (api/v3rpc/maintenance.go, Alarm).
func raiseCorrupt(ctx context.Context, cluster *harness.Cluster) error {
	m := cluster.Members()[0]
	client, err := m.Dial(ctx, harness.Patient)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // all requests have completed
	_, err = pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
		Action: pb.AlarmRequest_ACTIVATE, MemberID: uint64(m.ID()), Alarm: pb.AlarmType_CORRUPT,
	})
	return err
}

func memberIDs(cluster *harness.Cluster) []identity.MemberID {
	var ids []identity.MemberID
	for _, m := range cluster.Members() {
		ids = append(ids, m.ID())
	}
	return ids
}

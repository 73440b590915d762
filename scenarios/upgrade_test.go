package scenarios_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The quorum is lost during a rolling upgrade or downgrade under load. The first version label is the initial version, and the last is the
// version used for the restore. Problems with such a restore appear at the next upgrade rather than in the data.
var _ = Describe("quorum killed in the middle of an upgrade", Label(
	"etcd", "issue:k8s-snap#2795", "disaster:mid-upgrade", "via:snapshot", "size:3", "full",
), func() {
	// replaced is the number of members that move to targetVersion before the fault. After the restore, the cluster is upgraded to
	// nextVersion. An empty nextVersion means that the restore must be refused.
	DescribeTable("the restored cluster has all data and can be upgraded",
		func(ctx SpecContext, replaced int, targetVersion, nextVersion string) {
			d := openDrill(ctx, drill.Spec{Members: 3, Fault: "kill", Lose: faults.Quorum, Source: recovery.SavedSnapshot, Backup: drill.After})

			By("starting the cluster")
			old := must(d.Start(ctx))

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("replacing members with etcd " + targetVersion)
			downgrading := semver.Compare("v"+targetVersion, "v"+d.Prepared().Version) < 0
			if downgrading {
				Expect(downgradeTo(ctx, old, clientv3.DowngradeEnable, targetVersion)).To(Succeed())
			}
			for i, name := range old.Layout().Names()[:replaced] {
				if downgrading { // each member downgrades its storage independently
					member := must(old.Member(name))
					Eventually(ctx, func(ctx context.Context) (string, error) {
						found, err := statusOf(ctx, member)
						return found.StorageVersion, err
					}).Should(Equal(targetVersion + ".0"))
				}
				old = must(old.Upgrade(ctx, name, targetVersion, firstSeriesGeneration+i))
				load.Follow(old)
				Expect(old.AwaitReady(ctx, timeout)).To(Succeed())
				Expect(load.AwaitMore(ctx, 100)).To(Succeed())
			}
			if replaced == old.Size() {
				Eventually(ctx, versionOf(old)).Should(Equal(targetVersion + ".0"))
				Eventually(ctx, storageOf(old)).Should(Equal(targetVersion + ".0"))
			}

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.Quorum)))

			By("saving a snapshot from a survivor")
			source := must(d.BackupFromSurvivor(ctx, outage))

			By("stopping the workload and the remaining members")
			written := must(load.Stop(ctx))
			stopped := must(d.StopAll(ctx, outage))

			By("planning the recovery")
			plan, err := d.Plan(source, stopped, identity.FreshToken())
			if nextVersion == "" {
				Expect(err).To(MatchError(recovery.ErrVersionRefused))
				return
			}

			By("restoring the cluster")
			restored := must(d.Restore(ctx, must(plan, err)))

			By("verifying the data")
			Expect(must(d.Verify(ctx, drill.Recovery{
				Ledger: written, Source: source, Outage: outage, Down: stopped, Plan: plan, Restored: restored,
			}))).To(BeIntact())

			By("upgrading the restored cluster to etcd " + nextVersion)
			if downgrading { // on the newer version, a downgrade stays enabled until it is cancelled
				Expect(downgradeTo(ctx, restored.Cluster, clientv3.DowngradeCancel, "")).To(Succeed())
			}
			upgraded := must(upgrade(ctx, restored.Cluster, nextVersion))
			Expect(upgraded.AwaitReady(ctx, timeout)).To(Succeed())
			Eventually(ctx, versionOf(upgraded)).Should(Equal(nextVersion + ".0"))
			found := must(status(ctx, upgraded))
			Expect(found.Leader).NotTo(BeZero())
			Expect(found.DowngradeInfo.GetEnabled()).To(BeFalse())
			Expect(namesOf(ctx, upgraded)).To(ConsistOf(plan.Layout.Names()))
		},
		Entry("1 of 3 on 3.6, restored on 3.5", Label("version:3.5"), 1, "3.6", "3.6"),
		Entry("2 of 3 on 3.6, restored on 3.6", Label("version:3.5", "version:3.6"), 2, "3.6", "3.7"),
		Entry("2 of 3 on 3.7, restored on 3.6", Label("version:3.6"), 2, "3.7", "3.7"),
		Entry("3 of 3 on 3.7, restore on 3.6 refused", Label("version:3.6"), 3, "3.7", ""),
		Entry("2 of 3 downgraded to 3.6, restored on 3.7, where the downgrade must be cancelled", Label("version:3.7"), 2, "3.6", "3.7"),
	)
})

func downgradeTo(ctx context.Context, cluster *harness.Cluster, action clientv3.DowngradeAction, version string) error {
	client, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // a close error does not affect the test
	_, err = client.Downgrade(ctx, action, version+".0")
	return err
}

// versionOf returns a function that reads the cluster version from the first member. Only the HTTP endpoint /version reports it.
func versionOf(cluster *harness.Cluster) func(context.Context) (string, error) {
	return func(ctx context.Context) (version string, err error) {
		endpoint, err := cluster.Members()[0].Endpoint(ctx)
		if err != nil {
			return "", err
		}
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint.Client+"/version", nil)
		if err != nil {
			return "", err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close() //nolint:errcheck // read-only
		var body struct{ Etcdcluster string }
		if err := json.NewDecoder(response.Body).Decode(&body); err != nil {
			return "", fmt.Errorf("read version of the cluster: %w", err)
		}
		return body.Etcdcluster, nil
	}
}

// namesOf returns the names in the member list as reported by the first member.
func namesOf(ctx context.Context, cluster *harness.Cluster) (names []string, err error) {
	client, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return nil, err
	}
	listed, err := client.MemberList(ctx)
	if err = errors.Join(err, client.Close()); err != nil {
		return nil, err
	}
	for _, m := range listed.Members {
		names = append(names, m.Name)
	}
	return names, nil
}

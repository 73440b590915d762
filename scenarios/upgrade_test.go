package scenarios_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Quorum is lost during a rolling upgrade or downgrade under load. The first version label is the version that the members are leaving, and
// the last is the version used for the restore. Problems with such a restore appear at the next upgrade rather than in the data.
var _ = Describe("quorum killed in the middle of an upgrade", Label(
	"etcd", "issue:k8s-snap#2795", "disaster:mid-upgrade", "via:snapshot", "size:3", "nightly",
), func() {
	DescribeTable("the cluster is restored on the old version, has all data and can be upgraded",
		func(ctx SpecContext, upgraded, from, to string) {
			etcd := startOnBuilds(ctx, 3, from, to)
			etcd.Do("upgrade: " + upgraded)
			restoreFromSurvivor(etcd, "{name: survivor, etcd: original}")

			etcd.Do("upgrade: all")
			expectSettledOn(ctx, etcd, to)
		},
		Entry("1 of 3 on 3.6, restored on 3.5", Label("version:3.5"), "m1", "3.5", "3.6"),
		Entry("2 of 3 on 3.7, restored on 3.6", Label("version:3.6"), "[m1, m2]", "3.6", "3.7"),
	)

	It("2 of 3 on 3.6, restored on 3.6, which completes the upgrade", Label("version:3.5", "version:3.6"), func(ctx SpecContext) {
		etcd := startOnBuilds(ctx, 3, "3.5", "3.6")
		etcd.Do("upgrade: [m1, m2]")
		restoreFromSurvivor(etcd, "survivor")

		expectSettledOn(ctx, etcd, "3.6")
	})

	It("3 of 3 on 3.7, restore on 3.6 refused", Label("version:3.6"), func(ctx SpecContext) {
		etcd := startOnBuilds(ctx, 3, "3.6", "3.7")
		etcd.Do("upgrade: all")
		expectSettledOn(ctx, etcd, "3.7")
		etcd.Do("kill: majority")

		_, err := recovery.CheckVersion(etcd.Backup().StorageVersion, "3.6.0")
		Expect(err).To(MatchError(recovery.ErrVersionRefused))
	})

	It("2 of 3 downgraded to 3.6, restored on 3.7, where the downgrade must be cancelled", Label("version:3.7"), func(ctx SpecContext) {
		etcd := startOnBuilds(ctx, 3, "3.6", "3.7")
		etcd.Do("upgrade: all")
		etcd.Do("downgrade: [m1, m2]")
		restoreFromSurvivor(etcd, "survivor")

		cancelDowngrade(ctx, etcd)
		expectSettledOn(ctx, etcd, "3.7")
	})
})

// onBuilds returns the spec of a cluster that starts on the first etcd build, and that steps can upgrade through the others.
func onBuilds(members int, builds ...string) drill.Spec {
	spec := completed(withFault(drill.Spec{Members: members, Lose: faults.Quorum}))
	spec.Etcd = builds[0]
	spec.IntermediateEtcd = strings.Join(builds[1:len(builds)-1], ",")
	spec.RestoreEtcd = builds[len(builds)-1]
	return spec
}

// startOnBuilds is like startWorkload, for a cluster that onBuilds describes.
func startOnBuilds(ctx SpecContext, members int, builds ...string) *drilltest.Cluster {
	GinkgoHelper()
	skipOnKubernetes()
	etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), onBuilds(members, builds...))
	etcd.StartWorkload()
	return etcd
}

// restoreFromSurvivor kills a majority, saves the backup "survivor", and runs a restore step with the given argument.
func restoreFromSurvivor(etcd *drilltest.Cluster, restore string) {
	GinkgoHelper()
	etcd.Do("writes: 100")
	etcd.Do("kill: majority")
	etcd.Do("backup: survivor")
	etcd.Do("restore: " + restore)
	Expect(etcd).To(And(HaveIntactKeyspace(), HaveFreshClusterID()))
}

// expectSettledOn waits until m1 has a minor version as its cluster and storage version, and expects a leader, no downgrade and the three
// members.
func expectSettledOn(ctx context.Context, etcd *drilltest.Cluster, minor string) {
	GinkgoHelper()
	Eventually(ctx, clusterVersionAt).WithArguments(etcd.Endpoint("m1")).Should(Equal(minor + ".0"))
	status := statusReader(etcd)
	Eventually(ctx, status).Should(HaveField("StorageVersion", minor+".0"))
	found := must(status(ctx))
	Expect(found.Leader).NotTo(BeZero())
	Expect(found.DowngradeInfo.GetEnabled()).To(BeFalse())
	members := must(connect(etcd).MemberList(ctx)).Members
	Expect(members).To(ConsistOf(HaveField("Name", "m1"), HaveField("Name", "m2"), HaveField("Name", "m3")))
}

// statusReader returns a function that reads the status of m1.
func statusReader(etcd *drilltest.Cluster) func(context.Context) (*etcdserverpb.StatusResponse, error) {
	client, endpoint := connect(etcd), etcd.Endpoint("m1")
	return func(ctx context.Context) (*etcdserverpb.StatusResponse, error) {
		found, err := client.Status(ctx, endpoint)
		return (*etcdserverpb.StatusResponse)(found), err
	}
}

// cancelDowngrade expects a downgrade to be enabled, and cancels it. On the newer version, it would stay enabled forever.
func cancelDowngrade(ctx context.Context, etcd *drilltest.Cluster) {
	GinkgoHelper()
	Expect(must(statusReader(etcd)(ctx)).DowngradeInfo.GetEnabled()).To(BeTrue(), "the snapshot should preserve the downgrade")
	must(connect(etcd).Downgrade(ctx, clientv3.DowngradeCancel, ""))
}

// versionOf returns a function that reads the cluster version from the first member.
func versionOf(cluster *harness.Cluster) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		endpoint, err := cluster.Members()[0].Endpoint(ctx)
		if err != nil {
			return "", err
		}
		return clusterVersionAt(ctx, endpoint.Client)
	}
}

// clusterVersionAt reads the cluster version from a client URL. Only the HTTP endpoint /version reports it.
func clusterVersionAt(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/version", nil)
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

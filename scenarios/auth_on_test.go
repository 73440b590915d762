package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The quorum is lost while authentication is enabled. etcd checks passwords through Raft, so no user can log in to save a snapshot.
var _ = Describe("quorum killed, authentication on", Label("etcd", "disaster:quorum-killed-auth"), func() {
	DescribeTable("password login fails, a backup without a login works, and users, roles and the authentication setting are restored",
		Label("issue:etcd#9554", "issue:etcd#7165"),
		func(ctx SpecContext, source recovery.Kind) {
			d := openDrill(ctx, drill.Spec{
				Members: 3, Fault: "kill", Lose: faults.Quorum, Source: source, Backup: drill.After, Auth: true,
			})

			By("starting the cluster")
			old := must(d.Start(ctx))
			createReader(ctx, old)

			By("starting the workload")
			load := must(d.StartLoad(ctx, old, drill.Mixed))
			Expect(load.AwaitFilled(ctx)).To(Succeed())

			By("injecting the fault")
			outage := must(d.Inject(ctx, old, faults.Kill(faults.Quorum)))
			Expect(outage).To(HaveLostQuorum())
			survivor := must(old.Member(outage.Survivors[0]))
			Expect(dialAs(ctx, d, survivor, d.Root())).Error().To(MatchError(harness.ErrNoLogin))

			evidence := backUpAfterOutage(ctx, d, load, outage, source)

			By("planning the recovery")
			evidence.Plan = must(d.Plan(evidence.Source, evidence.Down, identity.FreshToken()))

			By("restoring the cluster")
			evidence.Restored = must(d.Restore(ctx, evidence.Plan))

			By("verifying the data")
			Expect(must(d.Verify(ctx, evidence))).To(BeIntact())
			expectReader(ctx, d, evidence.Restored.Members()[0])
		},
		Entry("with root's certificate", Label("via:snapshot", "size:3"), recovery.SavedSnapshot),
		Entry("with root's certificate, etcd 3.5", Label("via:snapshot", "size:3", "version:3.5"),
			recovery.SavedSnapshot),
		Entry("with a copy of the database", Label("via:db", "size:3", "full"), recovery.DBCopy),
	)
})

// backUpAfterOutage saves a survivor's snapshot or copies its database. It stops the workload and all members.
func backUpAfterOutage(ctx context.Context, d *drill.Drill, load *drill.Load, outage *drill.Outage, source recovery.Kind) drill.Recovery {
	GinkgoHelper()
	evidence := drill.Recovery{Outage: outage}
	if source == recovery.SavedSnapshot {
		By("saving a snapshot from a survivor")
		evidence.Source = must(d.BackupFromSurvivor(ctx, outage))
	}

	By("stopping the workload and the remaining members")
	evidence.Ledger = must(load.Stop(ctx))
	evidence.Down = must(d.StopAll(ctx, outage))
	if source == recovery.DBCopy {
		By("copying a member's database")
		evidence.Source = must(d.CopyDB(ctx, evidence.Down, outage))
	}
	return evidence
}

// The credentials of a read-only user, and the key prefix that this user may read.
const (
	reader         = "reader"
	password       = "only to read"
	readablePrefix = "shelf/"
)

// dialAs returns a client for the member, authenticated with login. The client certificate has no common name.
func dialAs(ctx context.Context, d *drill.Drill, m *harness.Member, login harness.Login) (*clientv3.Client, error) {
	endpoint, err := m.Endpoint(ctx)
	if err != nil {
		return nil, err
	}
	tlsConfig, err := d.Security().Client("")
	if err != nil {
		return nil, err
	}
	return harness.Dial(endpoint.Client, harness.Access{Login: login, TLS: tlsConfig, Patience: timeout}.To(m.Name()))
}

func createReader(ctx context.Context, cluster *harness.Cluster) {
	GinkgoHelper()
	root := must(cluster.Members()[0].Dial(ctx, harness.Patient))
	defer root.Close() //nolint:errcheck // all requests have completed
	_, err := root.RoleAdd(ctx, reader)
	Expect(err).To(succeedOrFailWith(rpctypes.ErrRoleAlreadyExist))
	must(root.RoleGrantPermission(ctx, reader, readablePrefix, clientv3.GetPrefixRangeEnd(readablePrefix),
		clientv3.PermissionType(clientv3.PermRead)))
	_, err = root.UserAdd(ctx, reader, password)
	Expect(err).To(succeedOrFailWith(rpctypes.ErrUserAlreadyExist))
	must(root.UserGrantRole(ctx, reader, reader))
}

// expectReader checks the users, roles and permissions on a restored member.
func expectReader(ctx context.Context, d *drill.Drill, m *harness.Member) {
	GinkgoHelper()
	anonymous := must(dialAs(ctx, d, m, harness.Login{}))
	defer anonymous.Close() //nolint:errcheck // all requests have completed
	_, err := anonymous.Get(ctx, readablePrefix)
	Expect(err).To(MatchError(rpctypes.ErrPermissionDenied), "anonymous access should be denied")

	readerClient := must(dialAs(ctx, d, m, harness.Login{User: reader, Password: password}))
	defer readerClient.Close() //nolint:errcheck // all requests have completed
	must(readerClient.Get(ctx, readablePrefix, clientv3.WithPrefix()))
	_, err = readerClient.Put(ctx, readablePrefix+"written", "")
	Expect(err).To(MatchError(rpctypes.ErrPermissionDenied))
	_, err = readerClient.Get(ctx, "elsewhere")
	Expect(err).To(MatchError(rpctypes.ErrPermissionDenied))

	root := must(m.Dial(ctx, harness.Patient))
	defer root.Close() //nolint:errcheck // all requests have completed
	Expect(must(root.UserList(ctx)).Users).To(ConsistOf("root", reader))
	Expect(must(root.UserGet(ctx, reader)).Roles).To(ConsistOf(reader))
	permissions := must(root.RoleGet(ctx, reader)).Perm
	Expect(permissions).To(HaveLen(1))
	Expect(permissions[0].PermType).To(Equal(authpb.READ))
	Expect(string(permissions[0].Key)).To(Equal(readablePrefix))
}

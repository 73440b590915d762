package scenarios_test

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The quorum is lost while authentication is enabled. etcd checks passwords through Raft, so no user can log in to save a snapshot.
var _ = Describe("quorum killed, authentication on", Label("etcd", "disaster:quorum-killed-auth"), func() {
	DescribeTable("password login fails, a backup without a login works, and users, roles and the authentication setting are restored",
		Label("issue:etcd#9554", "issue:etcd#7165"),
		func(ctx SpecContext, backUp func(*drilltest.Cluster) recovery.Source) {
			etcd := startWorkload(ctx, drill.Spec{Members: 3, Auth: true})
			etcd.Do("writes: pause") // etcd rejects the requests that are in flight when a user or a role changes
			users := createReader(ctx, etcd.Member("m1"))
			etcd.Do("writes: 100")

			etcd.Inject(faults.Kill(faults.Quorum))
			Expect(etcd).To(HaveLostQuorum())
			survivor := etcd.Member(etcd.Outage().Survivors[0])
			Expect(survivor.Dial(ctx, asReader)).Error().To(MatchError(harness.ErrNoLogin))
			etcd.RestoreWithoutBump(backUp(etcd))

			Expect(etcd).To(HaveIntactKeyspace())
			expectReader(ctx, etcd.Member("m1"), users)
		},
		Entry("with root's certificate", Label("via:snapshot", "size:3"), (*drilltest.Cluster).Backup),
		Entry("with root's certificate, etcd 3.5", Label("via:snapshot", "size:3", "version:3.5", "nightly"), (*drilltest.Cluster).Backup),
		Entry("with a copy of the database", Label("via:db", "size:3", "nightly"), (*drilltest.Cluster).CopyDB),
	)
})

// The credentials of a read-only user, and the key prefix that this user may read.
const (
	reader         = "reader"
	password       = "only to read"
	readablePrefix = "shelf/"
)

// asReader is a harness.DialOption that logs in with the reader's password.
func asReader(access *harness.Access) { access.Login = harness.Login{User: reader, Password: password} }

// createReader creates the read-only user, and returns the names of all users.
func createReader(ctx context.Context, m *harness.Member) []string {
	GinkgoHelper()
	root := must(m.Dial(ctx, harness.Patient))
	defer root.Close() //nolint:errcheck // all requests have completed
	_, err := root.RoleAdd(ctx, reader)
	Expect(err).To(succeedOrFailWith(rpctypes.ErrRoleAlreadyExist))
	must(root.RoleGrantPermission(ctx, reader, readablePrefix, clientv3.GetPrefixRangeEnd(readablePrefix),
		clientv3.PermissionType(clientv3.PermRead)))
	_, err = root.UserAdd(ctx, reader, password)
	Expect(err).To(succeedOrFailWith(rpctypes.ErrUserAlreadyExist))
	must(root.UserGrantRole(ctx, reader, reader))
	return must(root.UserList(ctx)).Users
}

// expectReader checks the users, roles and permissions on a restored member.
func expectReader(ctx context.Context, m *harness.Member, users []string) {
	GinkgoHelper()
	readerClient := must(m.Dial(ctx, harness.Patient, asReader))
	defer readerClient.Close() //nolint:errcheck // all requests have completed
	must(readerClient.Get(ctx, readablePrefix, clientv3.WithPrefix()))
	_, err := readerClient.Put(ctx, readablePrefix+"written", "")
	Expect(err).To(MatchError(rpctypes.ErrPermissionDenied))
	_, err = readerClient.Get(ctx, "elsewhere")
	Expect(err).To(MatchError(rpctypes.ErrPermissionDenied))

	root := must(m.Dial(ctx, harness.Patient))
	defer root.Close() //nolint:errcheck // all requests have completed
	// etcd ignores the certificate's name in a request from its HTTP gateway (server/auth/store.go, AuthInfoFromTLS).
	_, err = root.Get(metadata.AppendToOutgoingContext(ctx, "grpcgateway-accept", "*/*"), readablePrefix)
	Expect(err).To(MatchError(rpctypes.ErrUserEmpty), "anonymous access should be denied")
	Expect(must(root.UserList(ctx)).Users).To(And(ConsistOf(users), ContainElements("root", reader)))
	Expect(must(root.UserGet(ctx, reader)).Roles).To(ConsistOf(reader))
	permissions := must(root.RoleGet(ctx, reader)).Perm
	Expect(permissions).To(HaveLen(1))
	Expect(permissions[0].PermType).To(Equal(authpb.READ))
	Expect(string(permissions[0].Key)).To(Equal(readablePrefix))
}

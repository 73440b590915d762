package collect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// etcd serves one lease per request. With leaseConcurrency requests in flight, gRPC sends many of them in each write. leaseBatch limits the
// responses that wait for their turn.
const (
	leaseConcurrency = 256
	leaseBatch       = 16 * leaseConcurrency
)

// ReadState reads a running member's state other than its keys: storage version, member list, alarms, users, roles and leases. It calls
// onLease for each lease, in ID order. It does not change any key or the revision. If authentication is enabled, the client must be logged
// in as root.
//
// The cluster must have a leader. The member serves the member list and the lease IDs locally, but it asks the leader for a lease's
// remaining TTL and keys (server/etcdserver/v3_server.go, leaseTimeToLive), and it needs quorum for users, roles and alarms.
func ReadState(ctx context.Context, client *clientv3.Client, onLease func(ledger.Lease) error) (ledger.State, error) {
	r := stateReader{client: client, onLease: onLease}
	parts := []struct {
		name string
		read func(context.Context) error
	}{
		{name: "status", read: r.readStatus},
		{name: "members", read: r.readMembers},
		{name: "alarms", read: r.readAlarms},
		{name: "users and roles", read: r.readAuth},
		{name: "leases", read: r.readLeases},
	}
	for _, part := range parts {
		if err := part.read(ctx); err != nil {
			return r.state, fmt.Errorf("read %s: %w", part.name, err)
		}
	}
	return r.state, nil
}

// stateReader accumulates the result of one call to ReadState.
type stateReader struct {
	client  *clientv3.Client
	onLease func(ledger.Lease) error
	state   ledger.State
}

func (r *stateReader) readStatus(ctx context.Context) error {
	resp, err := r.client.Status(ctx, r.client.Endpoints()[0])
	if err != nil {
		return err
	}
	r.state.StorageVersion = resp.StorageVersion
	if resp.DowngradeInfo.GetEnabled() {
		r.state.DowngradeTo = resp.DowngradeInfo.GetTargetVersion()
	}
	return nil
}

func (r *stateReader) readMembers(ctx context.Context) error {
	resp, err := r.client.MemberList(ctx, clientv3.WithSerializable())
	if err != nil {
		return err
	}
	r.state.Members = []ledger.MemberSeat{}
	for _, m := range resp.Members {
		r.state.Members = append(r.state.Members, ledger.MemberSeat{
			ID:       identity.MemberID(m.ID),
			Name:     m.Name,
			PeerURLs: m.PeerURLs,
			Learner:  m.IsLearner,
		})
	}
	slices.SortFunc(r.state.Members, func(a, b ledger.MemberSeat) int { return cmp.Compare(a.ID, b.ID) })
	return nil
}

func (r *stateReader) readAlarms(ctx context.Context) error {
	resp, err := r.client.AlarmList(ctx)
	if err != nil {
		return err
	}
	r.state.Alarms = Alarms(resp.Alarms)
	return nil
}

// Alarms converts etcd's alarms to ledger alarms and sorts them.
func Alarms(list []*pb.AlarmMember) []ledger.Alarm {
	var alarms []ledger.Alarm
	for _, a := range list {
		alarms = append(alarms, ledger.Alarm{Member: identity.MemberID(a.MemberID), Type: a.Alarm.String()})
	}
	slices.SortFunc(alarms, ledger.Alarm.Compare)
	return alarms
}

func (r *stateReader) readAuth(ctx context.Context) error {
	auth := &r.state.Auth
	var err error
	if auth.Enabled, auth.Revision, err = AuthStatus(ctx, r.client); err != nil {
		return err
	}
	users, err := r.client.UserList(ctx)
	if err != nil {
		return err
	}
	for _, name := range r.limitNames(users.Users) {
		user, err := r.client.UserGet(ctx, name)
		if err != nil {
			return fmt.Errorf("user %q: %w", name, err)
		}
		slices.Sort(user.Roles)
		auth.Users = append(auth.Users, ledger.User{Name: name, Roles: user.Roles})
	}
	roles, err := r.client.RoleList(ctx)
	if err != nil {
		return err
	}
	for _, name := range r.limitNames(roles.Roles) {
		role, err := r.client.RoleGet(ctx, name)
		if err != nil {
			return fmt.Errorf("role %q: %w", name, err)
		}
		auth.Roles = append(auth.Roles, convertRole(name, role))
	}
	return nil
}

// AuthStatus returns whether authentication is enabled, and the auth revision.
//
// etcd 3.4 has no AuthStatus RPC. There, the revision is 0 and the status is derived from a login attempt, which fails with
// ErrAuthNotEnabled if authentication is disabled (auth/store.go, CheckPassword).
func AuthStatus(ctx context.Context, client *clientv3.Client) (enabled bool, revision uint64, err error) {
	resp, err := client.AuthStatus(ctx)
	switch {
	case err == nil:
		return resp.Enabled, resp.AuthRevision, nil
	case status.Code(err) != codes.Unimplemented:
		return false, 0, err
	}
	_, err = client.Authenticate(ctx, "", "")
	switch {
	case errors.Is(err, rpctypes.ErrAuthNotEnabled):
		return false, 0, nil
	case errors.Is(err, rpctypes.ErrAuthFailed):
		return true, 0, nil
	}
	return false, 0, err
}

// limitNames sorts names and returns the first ledger.MaxNames. If there are more, it marks the auth state as truncated.
func (r *stateReader) limitNames(names []string) []string {
	slices.Sort(names)
	if len(names) > ledger.MaxNames {
		r.state.Auth.Cut = true
		names = names[:ledger.MaxNames]
	}
	return names
}

// convertRole returns the role with its permissions sorted. The permissions of the root role are omitted.
func convertRole(name string, resp *clientv3.AuthRoleGetResponse) ledger.Role {
	role := ledger.Role{Name: name}
	if name == ledger.RootRole {
		return role
	}
	for _, p := range resp.Perm {
		role.Permissions = append(role.Permissions, ledger.Permission{
			Type: p.PermType.String(),
			Key:  ledger.Key(p.Key),
			End:  ledger.Key(p.RangeEnd),
		})
	}
	slices.SortFunc(role.Permissions, ledger.Permission.Compare)
	return role
}

// readLeases lists the lease IDs and then reads each lease. It skips leases that expire in between.
func (r *stateReader) readLeases(ctx context.Context) error {
	list, err := r.client.Leases(ctx)
	if err != nil {
		return err
	}
	slices.SortFunc(list.Leases, func(a, b clientv3.LeaseStatus) int { return cmp.Compare(a.ID, b.ID) })
	for batch := range slices.Chunk(list.Leases, leaseBatch) {
		responses := make([]*clientv3.LeaseTimeToLiveResponse, len(batch))
		group, groupCtx := errgroup.WithContext(ctx)
		for first := range min(leaseConcurrency, len(batch)) { // a goroutine for each request would have to grow its stack
			group.Go(func() (err error) {
				for i := first; i < len(batch) && err == nil; i += leaseConcurrency {
					responses[i], err = r.client.TimeToLive(groupCtx, batch[i].ID, clientv3.WithAttachedKeys())
				}
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return err
		}
		for _, resp := range responses {
			if resp.GrantedTTL == 0 { // the lease does not exist (api/v3rpc/lease.go)
				continue
			}
			if err := r.onLease(convertLease(resp)); err != nil {
				return err
			}
			r.state.Leases++
		}
	}
	return nil
}

func convertLease(resp *clientv3.LeaseTimeToLiveResponse) ledger.Lease {
	lease := ledger.Lease{ID: int64(resp.ID), TTL: resp.GrantedTTL, Left: resp.TTL}
	for _, key := range resp.Keys {
		lease.Keys = append(lease.Keys, ledger.Key(key))
	}
	slices.Sort(lease.Keys)
	return lease
}

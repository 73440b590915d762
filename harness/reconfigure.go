package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/transient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Kept identifies an existing cluster to restart: its ID and the members to restart, by name. Each member keeps its ID and starts on
// the disk that it has here. That disk may be empty, as it is for a member whose data CopyDisks did not copy. The members' nodes must be
// stopped.
type Kept struct {
	Cluster identity.ClusterID
	Members map[string]*Member
}

// Keep returns the value for ClusterSpec.Kept that restarts the named members on their current disks.
func (c *Cluster) Keep(names ...string) (*Kept, error) {
	kept := &Kept{Cluster: c.id, Members: map[string]*Member{}}
	for _, name := range names {
		m, err := c.Member(name)
		if err != nil {
			return nil, err
		}
		kept.Members[name] = m
	}
	return kept, nil
}

// reconfigureTimeout limits the first attempt of a membership change, and the requests that accompany it.
const reconfigureTimeout = 5 * time.Second

// Addition describes a member to add to a running cluster.
type Addition struct {
	Seat Seat
	Via  string // name of the member that receives the request
	// Learner adds a non-voting member, which serves only serializable reads until it is promoted.
	Learner bool
	// Generation distinguishes the new member's node and disk from those of earlier members with the same name.
	Generation int
	// Within is how long to retry the request. etcd refuses to add a member until every voting member has been connected for 5 seconds
	// (server/etcdserver/server.go, HealthInterval).
	Within time.Duration
}

// Add adds a member to the running cluster and prepares it with an empty disk, but does not start it. It returns a new Cluster that
// includes the member and leaves c unchanged. etcd derives the member's ID from its peer URL and the current time.
func (c *Cluster) Add(ctx context.Context, addition Addition) (*Cluster, error) {
	seat := addition.Seat
	id, err := c.register(ctx, addition)
	if err != nil {
		return nil, fmt.Errorf("add %s: %w", seat.Name, err)
	}
	c.Without(addition.Via).awaitListed(ctx, id)
	spec := c.spec
	spec.Generation = addition.Generation
	spec.Disks = nil
	spec.Kept = nil
	spec.Layout = Layout{Token: c.layout.Token, Seats: append(slices.Clone(c.layout.Seats), seat)}
	spec.Args = append(slices.Clone(spec.Args), "--initial-cluster-state=existing")
	m, err := prepareMember(ctx, c.site, spec, seat)
	if err != nil {
		return nil, fmt.Errorf("add %s: %w: %w", seat.Name, ErrRuntime, err)
	}
	m.id = id
	return &Cluster{
		site:    c.site,
		layout:  spec.Layout,
		id:      c.id,
		spec:    c.spec,
		members: append(slices.Clone(c.members), m),
	}, nil
}

// register sends the member add request and returns the ID that etcd assigned.
func (c *Cluster) register(ctx context.Context, addition Addition) (id identity.MemberID, err error) {
	client, err := c.dial(ctx, addition.Via)
	if err != nil {
		return 0, err
	}
	defer client.Close() //nolint:errcheck // no requests are in flight
	add := client.MemberAdd
	if addition.Learner {
		add = client.MemberAddAsLearner
	}
	goal := "the cluster to add " + addition.Seat.Name
	// etcd derives the ID from the peer URL and the current second. Within that second, the ID can therefore belong to a member that was just
	// removed, which etcd reports as "not found", or to one that an earlier attempt has added.
	idCollisions := []error{rpctypes.ErrMemberNotFound, rpctypes.ErrMemberExist}
	maybeApplied := false
	err = c.change(goal, addition.Within, rpctypes.ErrPeerURLExist).retry(ctx, func(ctx context.Context) error {
		response, err := add(ctx, []string{addition.Seat.PeerURL})
		if err == nil {
			id = identity.MemberID(response.Member.ID)
		}
		maybeApplied = maybeApplied || transient.Is(err)
		return ignoreIfAdded(err, maybeApplied, func() error {
			var lookupErr error
			id, lookupErr = memberIDByURL(ctx, client, addition.Seat.PeerURL)
			return lookupErr
		})
	}, idCollisions...)
	if err != nil || id != 0 {
		return id, err
	}
	// An attempt that appeared to fail was applied, and etcd rejected the retry as a duplicate. No response contained the ID.
	return memberIDByURL(ctx, client, addition.Seat.PeerURL)
}

// awaitListed waits briefly until the running members have applied the addition of a member. A new member gets the member list from the
// first peer that responds, and exits if it is not in that list (server/etcdserver/bootstrap.go, bootstrapExistingClusterNoWAL). Members
// that cannot be asked, such as stopped members and learners, are skipped.
func (c *Cluster) awaitListed(ctx context.Context, id identity.MemberID) {
	ctx, cancel := context.WithTimeout(ctx, reconfigureTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, m := range c.members {
		wg.Go(func() {
			endpoint, err := m.Endpoint(ctx)
			if err != nil {
				return
			}
			if client, err := DialContext(ctx, endpoint.Client, m.access); err == nil { // unlike Dial, this limits the login too
				pollUntilListed(ctx, client, id)
				_ = client.Close() // no requests are in flight
			}
		})
	}
	wg.Wait()
}

// pollUntilListed returns when the member's own list contains id, a request fails or ctx is done.
func pollUntilListed(ctx context.Context, client clientv3.Cluster, id identity.MemberID) {
	for ; ctx.Err() == nil; await.Sleep(ctx, 10*time.Millisecond) {
		response, err := client.MemberList(ctx, clientv3.WithSerializable())
		if err != nil || slices.ContainsFunc(response.Members, func(m *pb.Member) bool { return identity.MemberID(m.ID) == id }) {
			return
		}
	}
}

// ignoreIfAdded returns nil instead of a quorum error if lookup finds the member. etcd checks quorum before it checks for a duplicate URL
// (server/etcdserver/server.go, mayAddMember), so it can reject the retry of a request that timed out but was applied.
//
// maybeApplied reports whether an earlier attempt may have been applied. If not, a member with this URL was added externally, and addErr
// is returned unchanged.
func ignoreIfAdded(addErr error, maybeApplied bool, lookup func() error) error {
	notReady := errors.Is(addErr, rpctypes.ErrMemberNotEnoughStarted) || errors.Is(addErr, rpctypes.ErrUnhealthy)
	if maybeApplied && notReady && lookup() == nil {
		return nil
	}
	return addErr
}

// memberIDByURL returns the ID of the member with the given peer URL.
func memberIDByURL(ctx context.Context, client *clientv3.Client, peerURL string) (identity.MemberID, error) {
	request := await.Request{Name: "the member list", RetryIf: transient.Is}
	response, err := await.Get(ctx, request, func(ctx context.Context) (*clientv3.MemberListResponse, error) { return client.MemberList(ctx) })
	if err != nil {
		return 0, fmt.Errorf("look up member with peer URL %s: %w", peerURL, err)
	}
	for _, m := range response.Members {
		if slices.Contains(m.PeerURLs, peerURL) {
			return identity.MemberID(m.ID), nil
		}
	}
	return 0, fmt.Errorf("a member with peer URL %s was added but is not in the member list", peerURL)
}

// membershipChange describes how to retry a request that changes the members.
type membershipChange struct {
	goal        string // completes the phrase "wait for" in errors
	timeout     time.Duration
	alreadyDone error
	isSettled   func(context.Context) bool // see refusals
}

func (c *Cluster) change(goal string, timeout time.Duration, alreadyDone error) membershipChange {
	return membershipChange{goal: goal, timeout: timeout, alreadyDone: alreadyDone, isSettled: c.settledCheck()}
}

// retry sends the request until it succeeds, the timeout expires or etcd's refusal is final.
//
// alreadyDone is the error that etcd returns if the change has already been made. It normally counts as a failure. However, an attempt that
// times out or is interrupted by an election may still have been applied, so after such an attempt alreadyDone counts as success. An
// attempt that etcd rejects because the cluster is not ready, or with an error in alsoRetry, has no effect and is simply retried.
func (c membershipChange) retry(ctx context.Context, request func(context.Context) error, alsoRetry ...error) error {
	retryable := append([]error{rpctypes.ErrUnhealthy, rpctypes.ErrMemberNotEnoughStarted, rpctypes.ErrMemberLearnerNotReady}, alsoRetry...)
	maybeApplied := false
	policy := await.Request{Name: c.goal, Patience: patience(c.timeout), FirstAttempt: reconfigureTimeout, Interval: 200 * time.Millisecond}
	refused := refusals{isSettled: c.isSettled}
	return await.Retry(ctx, policy, func(ctx context.Context) error {
		err := request(ctx)
		switch {
		case err == nil, maybeApplied && errors.Is(err, c.alreadyDone):
			return nil
		case transient.Is(err):
			maybeApplied = true
			return err
		case !slices.ContainsFunc(retryable, func(rejection error) bool { return errors.Is(err, rejection) }):
			return await.Permanent(err)
		case refused.isFinal(ctx, err):
			return await.Permanent(finalRefusalError{refusal: err})
		}
		return err
	})
}

// Promote promotes a learner to a voting member, through the member named via. It retries until the learner has caught up or the timeout
// expires.
func (c *Cluster) Promote(ctx context.Context, via, name string, timeout time.Duration) error {
	return c.PromoteAs(ctx, c.spec.Login, via, name, timeout)
}

// PromoteAs is like Promote, but sends the request as the given user. The zero Login stands for the cluster's own.
func (c *Cluster) PromoteAs(ctx context.Context, login Login, via, name string, timeout time.Duration) error {
	m, err := c.Member(name)
	if err != nil {
		return fmt.Errorf("promote %s: %w", name, err)
	}
	client, err := c.dial(ctx, via, func(a *Access) { a.Login = cmp.Or(login, a.Login) })
	if err != nil {
		return fmt.Errorf("promote %s: %w", name, err)
	}
	defer client.Close() //nolint:errcheck // no requests are in flight
	return c.change("the cluster to promote "+name, timeout, rpctypes.ErrMemberNotLearner).retry(ctx, func(ctx context.Context) error {
		_, err := client.MemberPromote(ctx, uint64(m.id))
		return err
	})
}

// Remove removes the named member from the running cluster, through the member named via. It returns a new Cluster without the member and
// leaves c unchanged. If the member is running, it learns of its removal from its peers and exits.
//
// The request is retried until the timeout expires, because etcd refuses to remove a running member until enough of the others have been
// connected for 5 seconds (server/etcdserver/server.go, mayRemoveMember).
func (c *Cluster) Remove(ctx context.Context, via, name string, timeout time.Duration) (*Cluster, error) {
	removed, err := c.Member(name)
	if err != nil {
		return nil, fmt.Errorf("remove %s: %w", name, err)
	}
	client, err := c.dial(ctx, via)
	if err != nil {
		return nil, fmt.Errorf("remove %s: %w", name, err)
	}
	defer client.Close() //nolint:errcheck // no requests are in flight
	err = c.change("the cluster to remove "+name, timeout, rpctypes.ErrMemberNotFound).retry(ctx, func(ctx context.Context) error {
		_, err := client.MemberRemove(ctx, uint64(removed.id))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("remove %s: %w", name, err)
	}
	return c.Without(name), nil
}

// dial returns a client for the named member. Dial errors other than a failed login wrap ErrRuntime.
func (c *Cluster) dial(ctx context.Context, name string, opts ...DialOption) (*clientv3.Client, error) {
	m, err := c.Member(name)
	if err != nil {
		return nil, err
	}
	client, err := m.Dial(ctx, opts...)
	if err != nil && !errors.Is(err, ErrNoLogin) {
		err = fmt.Errorf("%w: %w", ErrRuntime, err)
	}
	return client, err
}

// RemovedNotice is the message that a member logs before it exits because it was removed from the cluster
// (server/etcdserver/api/rafthttp/util.go, errMemberRemoved; http.go responds with 410 Gone).
const RemovedNotice = "the member has been permanently removed from the cluster"

// CopyDisks creates a new disk for every member of a stopped cluster and copies the named members' data to their new disks. It returns the
// value for ClusterSpec.Kept that restarts the cluster on the new disks, and leaves the originals unchanged. The generation distinguishes
// the new disks from existing ones. If a name is not a member of the cluster, CopyDisks fails without creating any disks.
func (c *Cluster) CopyDisks(ctx context.Context, generation int, names ...string) (*Kept, error) {
	for _, name := range names {
		if _, err := c.Member(name); err != nil {
			return nil, fmt.Errorf("copy data of %s: %w", name, err)
		}
	}
	kept := &Kept{Cluster: c.id, Members: map[string]*Member{}}
	for _, m := range c.members {
		disk, err := c.site.NewDisk(ctx, NodeName(m.Name(), generation))
		if err == nil && slices.Contains(names, m.Name()) {
			err = m.disk.CopyTo(ctx, disk)
		}
		if err != nil {
			return nil, fmt.Errorf("copy data of %s: %w", m.Name(), err)
		}
		kept.Members[m.Name()] = &Member{seat: m.seat, id: m.id, disk: disk}
	}
	return kept, nil
}

// absentKey is a key that does not exist. Deleting it commits a Raft entry without changing the revision.
const absentKey = "etcd-drill-probe"

// AwaitJoined waits until a newly added member is ready. Meanwhile it commits Raft entries through the member named via, by deleting a key
// that does not exist.
//
// Without these entries, a new member of an idle cluster may never become ready. etcd does not update its applied index when it installs a
// snapshot (server/etcdserver/server.go, applySnapshot), so the member considers itself far behind until it applies another entry. In that
// state it rejects all proposals (v3_server.go, maxGapBetweenApplyAndCommitIndex), including the one that publishes its own attributes,
// which must succeed before it serves clients.
func (c *Cluster) AwaitJoined(ctx context.Context, via, name string, timeout time.Duration) error {
	m, err := c.Member(name)
	if err != nil {
		return err
	}
	client, err := c.dial(ctx, via)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // no requests are in flight
	deleteCtx, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() {
		// The check always returns an error, so the delete is repeated every second until stop is called.
		_ = await.Until(deleteCtx, await.Condition{Name: "the member", Interval: time.Second}, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, reconfigureTimeout)
			defer cancel()
			_, err := client.Delete(ctx, absentKey)
			return errors.Join(errors.New("still joining"), err)
		})
	})
	return m.AwaitReady(ctx, c.id, timeout)
}

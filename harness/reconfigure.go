package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Kept says which cluster goes on: its ID, and those of its members that begin again on the disks that they had. Their nodes
// must be stopped.
type Kept struct {
	Cluster identity.ClusterID
	Members map[string]*Member
}

// Keep returns what ClusterSpec needs to go on with these members of the cluster.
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

// askVia bounds one request to change the membership.
const askVia = 5 * time.Second

// Addition says how a member joins a living cluster.
type Addition struct {
	Seat Seat
	Via  string // the member that is asked
	// Learner adds a member without a vote. It answers serializable reads only, until it is promoted.
	Learner bool
	// Generation keeps the new member's node and disk apart from those of members before it that had the same name.
	Generation int
	// Within bounds the wait for leave: etcd refuses to add a member until every voter has been connected for 5 s
	// (server/etcdserver/server.go, HealthInterval), so that the request is repeated until it is accepted.
	Within time.Duration
}

// Add tells the living cluster of a new member, and prepares that member with an empty disk; it is not started. The
// returned cluster is this one with the new member; the value itself stays as it is. The member's ID is the one that etcd
// drew from its URL and the time.
func (c *Cluster) Add(ctx context.Context, a Addition) (*Cluster, error) {
	seat := a.Seat
	id, err := c.register(ctx, a)
	if err != nil {
		return nil, fmt.Errorf("add %s: %w", seat.Name, err)
	}
	spec := c.spec
	spec.Generation = a.Generation
	spec.Disks, spec.Kept = nil, nil
	spec.Layout = Layout{Token: c.layout.Token, Seats: append(slices.Clone(c.layout.Seats), seat)}
	spec.Args = append(slices.Clone(spec.Args), "--initial-cluster-state=existing")
	m, err := prepareMember(ctx, c.site, spec, seat)
	if err != nil {
		return nil, fmt.Errorf("add %s: %w: %w", seat.Name, ErrRuntime, err)
	}
	m.id = id
	return &Cluster{
		site: c.site, layout: spec.Layout, id: c.id, spec: c.spec, members: append(slices.Clone(c.members), m),
	}, nil
}

func (c *Cluster) register(ctx context.Context, a Addition) (id identity.MemberID, err error) {
	client, err := c.dial(ctx, a.Via)
	if err != nil {
		return 0, err
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	add := client.MemberAdd
	if a.Learner {
		add = client.MemberAddAsLearner
	}
	err = reconfigure(ctx, "leave to add "+a.Seat.Name, a.Within, rpctypes.ErrPeerURLExist, func(ctx context.Context) error {
		response, err := add(ctx, []string{a.Seat.PeerURL})
		if err == nil {
			id = identity.MemberID(response.Member.ID)
		}
		return addedBefore(err, func() error {
			added, err := idAt(ctx, client, a.Seat.PeerURL)
			id = added
			return err
		})
	})
	if err != nil || id != 0 {
		return id, err
	}
	return idAt(ctx, client, a.Seat.PeerURL)
}

// addedBefore returns nil instead of a refusal if the member is there. etcd looks at the quorum before it looks at the URL
// (server/etcdserver/server.go, mayAddMember), so it can refuse a member that an unanswered request has added.
func addedBefore(refusal error, isThere func() error) error {
	unready := errors.Is(refusal, rpctypes.ErrMemberNotEnoughStarted) || errors.Is(refusal, rpctypes.ErrUnhealthy)
	if unready && isThere() == nil {
		return nil
	}
	return refusal
}

// idAt returns the ID of the member that was added with this URL.
func idAt(ctx context.Context, client *clientv3.Client, peerURL string) (identity.MemberID, error) {
	ctx, cancel := context.WithTimeout(ctx, answeredWithin)
	defer cancel()
	response, err := client.MemberList(ctx)
	if err != nil {
		return 0, fmt.Errorf("ask which member is at %s: %w", peerURL, err)
	}
	for _, m := range response.Members {
		if slices.Contains(m.PeerURLs, peerURL) {
			return identity.MemberID(m.ID), nil
		}
	}
	return 0, fmt.Errorf("no member is at %s, although one was added", peerURL)
}

// reconfigure asks for a change of the members until it is granted. What is refused because the cluster is not ready for it has changed
// nothing. After an election or a timeout the change may have been made, and done is what etcd says when it is then asked for again.
func reconfigure(ctx context.Context, what string, within time.Duration, done error, ask func(context.Context) error) error {
	open := false // whether an earlier request may have been granted
	return await.Until(ctx, await.Condition{Name: what, Interval: 200 * time.Millisecond, Timeout: within}, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, askVia)
		defer cancel()
		err := ask(ctx)
		switch {
		case err == nil, open && errors.Is(err, done):
			return nil
		case passing(err), errors.Is(err, context.DeadlineExceeded):
			open = true
			return err
		}
		for _, unready := range []error{rpctypes.ErrUnhealthy, rpctypes.ErrMemberNotEnoughStarted, rpctypes.ErrMemberLearnerNotReady} {
			if errors.Is(err, unready) {
				return err
			}
		}
		return await.Permanent(err)
	})
}

// Promote gives a learner its vote, as soon as the cluster finds that it has caught up, within the time given.
func (c *Cluster) Promote(ctx context.Context, via, name string, within time.Duration) error {
	m, err := c.Member(name)
	if err != nil {
		return fmt.Errorf("promote %s: %w", name, err)
	}
	client, err := c.dial(ctx, via)
	if err != nil {
		return fmt.Errorf("promote %s: %w", name, err)
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	return reconfigure(ctx, "the promotion of "+name, within, rpctypes.ErrMemberNotLearner, func(ctx context.Context) error {
		_, err := client.MemberPromote(ctx, uint64(m.id))
		return err
	})
}

// Remove tells the living cluster, through one of its members, that the member of this name is gone for good. The returned
// cluster is this one without it; the value itself stays as it is. The member's process, if it lives, is told by its peers and
// ends. Within bounds the wait for leave, as with Addition: etcd does not let go of a member that lives while too few of the others
// have been connected for 5 s (server/etcdserver/server.go, mayRemoveMember).
func (c *Cluster) Remove(ctx context.Context, via, name string, within time.Duration) (*Cluster, error) {
	gone, err := c.Member(name)
	if err != nil {
		return nil, fmt.Errorf("remove %s: %w", name, err)
	}
	client, err := c.dial(ctx, via)
	if err != nil {
		return nil, fmt.Errorf("remove %s: %w", name, err)
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	err = reconfigure(ctx, "leave to remove "+name, within, rpctypes.ErrMemberNotFound, func(ctx context.Context) error {
		_, err := client.MemberRemove(ctx, uint64(gone.id))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("remove %s: %w", name, err)
	}
	less := &Cluster{site: c.site, id: c.id, spec: c.spec, layout: Layout{Token: c.layout.Token}}
	for _, m := range c.members {
		if m != gone {
			less.members = append(less.members, m)
			less.layout.Seats = append(less.layout.Seats, m.seat)
		}
	}
	return less, nil
}

func (c *Cluster) dial(ctx context.Context, name string) (*clientv3.Client, error) {
	m, err := c.Member(name)
	if err != nil {
		return nil, err
	}
	client, err := m.Dial(ctx)
	if err != nil && !errors.Is(err, ErrNoLogin) {
		err = fmt.Errorf("%w: %w", ErrRuntime, err)
	}
	return client, err
}

// RemovedNotice is what a member prints that ends because its peers told it that it is none of theirs any more
// (server/etcdserver/api/rafthttp/util.go, errMemberRemoved; http.go answers 410 Gone).
const RemovedNotice = "the member has been permanently removed from the cluster"

// CopyDisks copies the data of these members of a cluster that is down to disks of their own, and returns the cluster as it
// would go on with them; the originals stay as they are. The generation keeps the copies apart from other disks.
func (c *Cluster) CopyDisks(ctx context.Context, generation int, names ...string) (*Kept, error) {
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

// absentKey is deleted to have something go through raft that changes no revision.
const absentKey = "etcd-drill-probe"

// AwaitJoined returns when a member that was added to the living cluster answers, and keeps the cluster busy meanwhile through
// another member. In an idle cluster the new member may never get ready: after it received a snapshot it counts as far behind
// until it has applied an entry, and refuses its own announcement (server/etcdserver/server.go, applySnapshot does not set the
// applied index; v3_server.go, maxGapBetweenApplyAndCommitIndex). The entries are deletes of a key that is not there.
func (c *Cluster) AwaitJoined(ctx context.Context, via, name string, within time.Duration) error {
	m, err := c.Member(name)
	if err != nil {
		return err
	}
	client, err := c.dial(ctx, via)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // it is asked nothing any more
	busy, stop := context.WithCancel(ctx)
	var deleting sync.WaitGroup
	defer deleting.Wait()
	defer stop()
	deleting.Go(func() {
		_ = await.Until(busy, await.Condition{Name: "the member", Interval: time.Second}, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, askVia)
			defer cancel()
			_, err := client.Delete(ctx, absentKey)
			return errors.Join(errors.New("still joining"), err)
		}) // it only ends by being stopped
	})
	return m.AwaitReady(ctx, c.id, within)
}

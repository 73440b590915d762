package history

import (
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// unknownID is the ID of a member that does not exist.
const unknownID = 0xdead

// attempt is a request with a description, for checking whether etcd accepts or rejects it.
type attempt struct {
	action string // completes the phrase "a request to"
	send   request
}

// errorOf returns the error of a request and discards its response.
func errorOf[T any](_ T, err error) error { return err }

// sendInvalidChanges checks that the leader rejects invalid membership changes, and that they have no effect. Most of them are rejected
// only when they are applied, so they stay in the WAL and every later restart replays them. The learner must not have started.
func (h *History) sendInvalidChanges(ctx context.Context, learner *harness.Member) error {
	leader, err := h.Cluster().Leader(ctx, h.Timeout)
	if err != nil {
		return err
	}
	unused, err := h.peerURL(unusedName)
	if err != nil {
		return err
	}
	for _, change := range invalidChanges(leader, learner, unused) {
		// Any error from the request counts as a rejection. If it was a timeout instead and the change was applied, the member lists show it.
		err := h.send(ctx, leader, func(ctx context.Context, client *clientv3.Client) error {
			ctx, cancel := context.WithTimeout(ctx, resignTimeout)
			defer cancel()
			return change.send(ctx, client)
		})
		if err == nil {
			return violation(verify.AcceptedInvalid, leader, "accepted a request to %s", change.action)
		}
		if errors.Is(err, harness.ErrRuntime) { // the request was never sent
			return err
		}
	}
	return h.check(ctx, "invalid membership changes were rejected")
}

func invalidChanges(voter, learner *harness.Member, unusedURL string) []attempt {
	taken := []string{voter.Seat().PeerURL}
	return []attempt{
		{action: "add a member with another member's peer URL", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberAdd(ctx, taken))
		}},
		{action: "update a learner to use another member's peer URL", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberUpdate(ctx, uint64(learner.ID()), taken))
		}},
		{action: "update a member that does not exist", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberUpdate(ctx, unknownID, []string{unusedURL}))
		}},
		{action: "remove a member that does not exist", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberRemove(ctx, unknownID))
		}},
		{action: "promote a member that does not exist", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberPromote(ctx, unknownID))
		}},
		{action: "promote a voting member", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberPromote(ctx, uint64(voter.ID())))
		}},
		{action: "promote a learner that has never started", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MemberPromote(ctx, uint64(learner.ID())))
		}},
		{action: "transfer leadership to a learner", send: func(ctx context.Context, c *clientv3.Client) error {
			return errorOf(c.MoveLeader(ctx, uint64(learner.ID())))
		}},
	}
}

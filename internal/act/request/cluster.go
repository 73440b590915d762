package request

import (
	"context"
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
)

// clusterFacts are the effects of the requests that no fault interrupts, which are therefore certain.
type clusterFacts struct {
	alarms  []*pb.AlarmMember
	authOff bool
	learner *ledger.MemberSeat // it never starts; nil if there is none
}

func (s *Sender) disableAuth(ctx context.Context, m load.Member) error {
	if s.cluster.authOff {
		return nil
	}
	_, err := m.Client.AuthDisable(ctx)
	s.cluster.authOff = err == nil
	return err
}

func (s *Sender) enableAuth(ctx context.Context, m load.Member) error {
	_, err := m.Client.AuthEnable(ctx)
	s.cluster.authOff = err != nil
	s.usersChanged = true
	return err
}

func (s *Sender) raiseNoSpace(ctx context.Context, m load.Member) error {
	return s.raise(ctx, m, pb.AlarmType_NOSPACE)
}

func (s *Sender) raiseCorrupt(ctx context.Context, m load.Member) error {
	return s.raise(ctx, m, pb.AlarmType_CORRUPT)
}

func (s *Sender) raiseIfNone(ctx context.Context, m load.Member) error {
	if len(s.cluster.alarms) > 0 {
		return nil
	}
	return s.raiseNoSpace(ctx, m)
}

// raise raises an alarm for the member that receives the request.
func (s *Sender) raise(ctx context.Context, m load.Member, kind pb.AlarmType) error {
	status, err := m.Client.Status(ctx, m.Client.Endpoints()[0])
	if err != nil {
		return err
	}
	id := status.Header.GetMemberId()
	request := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: id, Alarm: kind}
	if _, err := pb.NewMaintenanceClient(m.Client.ActiveConnection()).Alarm(ctx, request); err != nil {
		return err
	}
	if !slices.ContainsFunc(s.cluster.alarms, func(a *pb.AlarmMember) bool { return a.MemberID == id && a.Alarm == kind }) {
		s.cluster.alarms = append(s.cluster.alarms, &pb.AlarmMember{MemberID: id, Alarm: kind})
	}
	return nil
}

func (s *Sender) disarm(ctx context.Context, m load.Member) error {
	alarms := s.cluster.alarms
	if s.cfg.HasQuota() {
		active, err := m.Client.AlarmList(ctx)
		if err != nil {
			return err
		}
		alarms = slices.Concat(alarms, active.Alarms)
	}
	for _, alarm := range alarms {
		if _, err := m.Client.AlarmDisarm(ctx, (*clientv3.AlarmMember)(alarm)); err != nil {
			return err
		}
	}
	s.cluster.alarms = nil
	return nil
}

// addLearner adds a learner, unless the cluster has one.
func (s *Sender) addLearner(ctx context.Context, m load.Member) error {
	if s.cluster.learner != nil {
		return nil
	}
	urls, err := s.cfg.LearnerURLs()
	if err != nil {
		return err
	}
	list, err := m.Client.MemberList(ctx) // an attempt that timed out may have added it
	if err != nil {
		return err
	}
	isLearner := func(m *pb.Member) bool { return m.IsLearner }
	members := list.Members
	if !slices.ContainsFunc(members, isLearner) {
		added, err := m.Client.MemberAddAsLearner(ctx, urls[:1])
		if errors.Is(err, rpctypes.ErrMemberNotFound) { // etcd derives the ID from the current second, so the removed learner had it
			return rpctypes.ErrUnhealthy
		} else if err != nil {
			return err
		}
		members = []*pb.Member{added.Member}
	}
	id := members[max(slices.IndexFunc(members, isLearner), 0)].ID
	s.cluster.learner = &ledger.MemberSeat{ID: identity.MemberID(id), PeerURLs: urls[:1], Learner: true}
	return nil
}

// updateLearner gives the learner the peer URL that it does not have.
func (s *Sender) updateLearner(ctx context.Context, m load.Member) error {
	learner := s.cluster.learner
	urls, err := s.cfg.LearnerURLs()
	if err != nil {
		return err
	}
	urls = slices.DeleteFunc(urls, func(url string) bool { return slices.Contains(learner.PeerURLs, url) })
	if _, err := m.Client.MemberUpdate(ctx, uint64(learner.ID), urls); err != nil {
		return err
	}
	learner.PeerURLs = urls
	return nil
}

// removeLearner removes the learner, if the cluster has one.
func (s *Sender) removeLearner(ctx context.Context, m load.Member) error {
	if s.cluster.learner == nil {
		return nil
	}
	if _, err := m.Client.MemberRemove(ctx, uint64(s.cluster.learner.ID)); err != nil && !errors.Is(err, rpctypes.ErrMemberNotFound) {
		return err
	}
	s.cluster.learner = nil
	return nil
}

// maxInflightMessages is the number of messages that a leader sends to a follower that does not respond (server/etcdserver/raft.go,
// maxInflightMsgs). They wait in the connection, and the follower reads them when it resumes.
const maxInflightMessages = 512

// FillLog commits entries that change nothing until a member that has missed them needs a Raft snapshot. logEntries is the length of the
// leader's log. isConnected says whether such a member's connections may still be open.
func FillLog(ctx context.Context, leader *harness.Member, logEntries uint64, isConnected bool) error {
	if isConnected {
		if err := collect.Tick(ctx, leader, maxInflightMessages, 0); err != nil {
			return err
		}
	}
	health, err := collect.Health(ctx, leader)
	if err != nil {
		return err
	}
	return collect.AdvanceLog(ctx, leader, health.Applied+logEntries)
}

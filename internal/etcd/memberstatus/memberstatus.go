// Package memberstatus interprets the response to etcd's Status request.
package memberstatus

import (
	"context"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// Status is a member's view of itself and its cluster.
type Status struct {
	Cluster identity.ClusterID
	Member  identity.MemberID
	Leader  identity.MemberID // 0 if the member has no leader
	Learner bool
	Version string // etcd version

	Revision  int64
	Term      uint64 // Raft term
	Committed uint64 // index of the last committed Raft entry
	Applied   uint64 // index of the last applied Raft entry
	DBBytes   int64  // size of the database file

	// Errors lists the active alarms and the lack of a leader, in etcd's own wording. Use Alarms to extract the alarm types.
	Errors []string
}

// Read requests the status of the member at endpoint. The request does not need quorum.
func Read(ctx context.Context, client clientv3.Maintenance, endpoint string) (Status, error) {
	response, err := client.Status(ctx, endpoint)
	if err != nil {
		return Status{}, err
	}
	return FromResponse((*pb.StatusResponse)(response)), nil
}

// FromResponse converts a Status response.
func FromResponse(response *pb.StatusResponse) Status {
	header := response.GetHeader()
	return Status{
		Cluster:   identity.ClusterID(header.GetClusterId()),
		Member:    identity.MemberID(header.GetMemberId()),
		Leader:    identity.MemberID(response.GetLeader()),
		Learner:   response.GetIsLearner(),
		Version:   response.GetVersion(),
		Revision:  header.GetRevision(),
		Term:      response.GetRaftTerm(),
		Committed: response.GetRaftIndex(),
		Applied:   response.GetRaftAppliedIndex(),
		DBBytes:   response.GetDbSize(),
		Errors:    response.GetErrors(),
	}
}

// noLeader is the status error of a member without a leader (server/etcdserver/errors/errors.go, ErrNoLeader).
const noLeader = "etcdserver: no leader"

// Alarms returns the distinct alarm types in Status.Errors, such as "NOSPACE", in sorted order.
//
// Every member reports the alarms of the whole cluster, as in "memberID:1 alarm:NOSPACE" (server/etcdserver/api/v3rpc/maintenance.go,
// Status). An error in an unknown format is returned unchanged, so that the member is not mistaken for a healthy one.
func Alarms(statusErrors []string) []string {
	var alarms []string
	for _, text := range statusErrors {
		if text == noLeader {
			continue
		}
		if _, alarmType, found := strings.Cut(text, "alarm:"); found {
			text = strings.TrimSpace(alarmType)
		}
		alarms = append(alarms, text)
	}
	slices.Sort(alarms)
	return slices.Compact(alarms)
}

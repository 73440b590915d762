package memberstatus

import (
	"reflect"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func TestFromResponse(t *testing.T) {
	got := FromResponse(&pb.StatusResponse{
		Header:           &pb.ResponseHeader{ClusterId: 1, MemberId: 2, Revision: 3},
		Leader:           4,
		IsLearner:        true,
		Version:          "3.6.0",
		RaftTerm:         5,
		RaftIndex:        7,
		RaftAppliedIndex: 6,
		DbSize:           8,
		Errors:           []string{noLeader},
	})
	want := Status{
		Cluster:   1,
		Member:    2,
		Revision:  3,
		Leader:    4,
		Learner:   true,
		Version:   "3.6.0",
		Term:      5,
		Committed: 7,
		Applied:   6,
		DBBytes:   8,
		Errors:    []string{noLeader},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAlarms(t *testing.T) {
	corrupt := &pb.AlarmMember{MemberID: 3, Alarm: pb.AlarmType_CORRUPT}
	for _, test := range []struct {
		name   string
		errors []string
		want   []string
	}{
		{"healthy", nil, nil},
		{"no leader", []string{noLeader}, nil},
		{"same alarm on two members", []string{"memberID:1 alarm:NOSPACE ", "memberID:2  alarm:NOSPACE"}, []string{"NOSPACE"}},
		{"two types", []string{noLeader, "memberID:1 alarm:NOSPACE ", corrupt.String()}, []string{"CORRUPT", "NOSPACE"}},
		{"unknown format", []string{"disk on fire"}, []string{"disk on fire"}},
	} {
		if got := Alarms(test.errors); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

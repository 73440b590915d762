//go:build integration

package readiness

import (
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/compare"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
)

// startSingleMember starts a cluster with one member. All such clusters have the same cluster ID and member ID.
func startSingleMember(t *testing.T, name string) (*embed.Etcd, harness.Started) {
	t.Helper()
	etcd := etcdtest.Start(t, etcdtest.Config(name, t.TempDir()))
	endpoint := harness.Endpoint{Client: etcdtest.ClientURL(etcd)}
	return etcd, harness.Started{Seat: harness.Seat{Name: name}, Endpoint: endpoint}
}

// Members that were restored without --initial-cluster form separate clusters with the same IDs. Both can have the canary key, because
// the write is retried on the next member.
func TestSurveyDistinguishesSingleMemberClusters(t *testing.T) {
	const key = "first-write"
	var members []harness.Started
	for _, name := range []string{"m1", "m2"} {
		etcd, member := startSingleMember(t, name)
		if _, err := etcd.Server.Put(t.Context(), &pb.PutRequest{Key: []byte(key), Value: []byte("x")}); err != nil {
			t.Fatal(err)
		}
		members = append(members, member)
	}
	cluster := harness.Attach(harness.AnyCluster, members, harness.Access{})
	var run evidence.ExternalRecovery
	compare.NoteMembers(&run, Survey(t.Context(), cluster, key))
	if len(compare.LargestCluster(run.Members)) != 1 || len(run.Apart) != 1 || len(run.Missing) > 0 {
		t.Errorf("with an existing key: got %+v, want two separate clusters and no missing member", run)
	}
	compare.NoteMembers(&run, Survey(t.Context(), cluster, "absent"))
	if len(run.Missing) != 1 {
		t.Errorf("with an absent key: got %+v, want one missing member", run)
	}
}

func TestSurveyReportsEachAlarmTypeOnce(t *testing.T) {
	etcd, member := startSingleMember(t, "m1")
	for _, id := range []uint64{1, 2} {
		request := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: id, Alarm: pb.AlarmType_NOSPACE}
		if _, err := etcd.Server.Alarm(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	cluster := harness.Attach(harness.AnyCluster, []harness.Started{member}, harness.Access{})
	got := Survey(t.Context(), cluster, "")[0].Alarms
	if want := []string{"NOSPACE"}; !slices.Equal(got, want) {
		t.Errorf("got alarms %q, want %q", got, want)
	}
}

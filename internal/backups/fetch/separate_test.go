package fetch

import (
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

func TestGroupByCluster(t *testing.T) {
	a := &pb.Member{ID: 1, Name: "a", ClientURLs: []string{"http://a:2379"}}
	b := &pb.Member{ID: 2, Name: "b"}
	copied := &pb.Member{ID: 1, Name: "b", ClientURLs: []string{"http://b:2379"}}
	for name, c := range map[string]struct {
		first, second []*pb.Member // the two members' lists, each starting with the member itself
		differentID   bool         // whether the second member has a different cluster ID
		bothLead      bool
		want          int
	}{
		"one cluster":                  {first: []*pb.Member{a, b}, second: []*pb.Member{b, a}, want: 1},
		"one member at two addresses":  {first: []*pb.Member{a}, second: []*pb.Member{a}, want: 1},
		"a member that was just added": {first: []*pb.Member{a}, second: []*pb.Member{b, a}, want: 1},
		"two cluster IDs":              {first: []*pb.Member{a, b}, second: []*pb.Member{b, a}, differentID: true, want: 2},
		"--force-new-cluster on both":  {first: []*pb.Member{a}, second: []*pb.Member{b}, want: 2},
		"--force-new-cluster on b":     {first: []*pb.Member{a, b}, second: []*pb.Member{b}, bothLead: true, want: 2},
		"a restored directory on both": {first: []*pb.Member{a}, second: []*pb.Member{copied}, want: 2},
	} {
		var members []MemberStatus
		for i, list := range [][]*pb.Member{c.first, c.second} {
			id := identity.MemberID(list[0].ID)
			m := MemberStatus{Endpoint: "http://" + list[0].Name, Name: list[0].Name, Cluster: 7, Member: id, Leader: 1, List: list}
			if c.bothLead {
				m.Leader = id
			}
			if c.differentID && i == 1 {
				m.Cluster = 8
			}
			members = append(members, m)
		}
		if got := groupByCluster(append(members, MemberStatus{Fault: "silent"})); len(got) != c.want {
			t.Errorf("%s: got %d clusters, want %d", name, len(got), c.want)
		}
	}
}

func TestSeparateErrorNames(t *testing.T) {
	err := &SeparateError{Clusters: [][]MemberStatus{
		{{Name: "a", Endpoint: "http://1"}, {Name: "c", Endpoint: "http://3"}}, {{Name: "b", Endpoint: "http://2", Cluster: 8}},
	}}
	for _, want := range []string{"2 separate clusters", "a (http://1) and c (http://3)", "b (http://2) with cluster ID 8"} {
		if !strings.Contains(err.Names(), want) {
			t.Errorf("got %s, want it to contain %q", err.Names(), want)
		}
	}
	if !errors.Is(err, ErrOtherCluster) {
		t.Errorf("got %v, want it to wrap ErrOtherCluster", err)
	}
}

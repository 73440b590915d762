package external

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// cluster serves members with these revisions that list each other: a with the ID 1, b with the ID 2 and so on. change changes one before
// it is served.
func cluster(t *testing.T, id uint64, revisions []int64, change func(*member)) (list []*pb.Member, urls []string) {
	t.Helper()
	for i := range revisions {
		list = append(list, &pb.Member{ID: uint64(i + 1), Name: string(rune('a' + i)), PeerURLs: []string{fmt.Sprintf("http://peer%d:2380", i)}})
	}
	for i, revision := range revisions {
		m := member{header: &pb.ResponseHeader{ClusterId: id, MemberId: list[i].ID, Revision: revision}, list: list, leader: 1, applied: 30}
		if change != nil {
			change(&m)
		}
		list[i].ClientURLs = []string{serve(t, m)}
		urls = append(urls, list[i].ClientURLs[0])
	}
	return list, urls
}

// closed returns a URL at which nothing listens.
func closed(t *testing.T) string {
	t.Helper()
	server := httptest.NewServer(nil)
	server.Close()
	return server.URL
}

func TestMembersThatWereNotNamedAreAskedToo(t *testing.T) {
	_, urls := cluster(t, 9, []int64{20, 20, 17}, nil)
	seen, err := InspectRestored(t.Context(), fetch.Living{Endpoints: urls[:1]}, recovery.Source{Members: []ledger.MemberSeat{{ID: 3}}})
	if err != nil || len(seen.Run.Members) != 3 || seen.Cluster.Size() != 3 {
		t.Fatalf("%+v, %v", seen.Run, err)
	}
	want := verify.MemberStatus{
		Name: "c", Endpoint: urls[2], Cluster: 9, Member: 3, Leader: 1, Revision: 17, Applied: 30, InBackup: true,
	}
	if got := seen.Run.Members[2]; !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
	if !slices.Equal(seen.Run.Ahead, []string{"a", "b"}) {
		t.Errorf("ahead after the same raft entries: %q", seen.Run.Ahead)
	}
	running, err := Choose(t.Context(), fetch.Living{Endpoints: urls[:1]})
	if err != nil {
		t.Fatal(err)
	}
	if f, found := running.inconsistent(); !found || !strings.Contains(f.Text, "c differs from a and b") {
		t.Errorf("%+v", f)
	}
}

// TestASilentMember is about c of three members. How many URLs are named does not matter.
func TestASilentMember(t *testing.T) {
	for name, c := range map[string]struct {
		links   []uint64 // of a and b
		missing bool     // else it may run
	}{
		"it is down":              {[]uint64{1, 2}, true},
		"only we do not reach it": {[]uint64{1, 2, 3}, false},
		"nobody knows":            {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			list, urls := cluster(t, 9, []int64{20, 20, 20}, func(m *member) { m.links = c.links })
			urls[2] = closed(t)
			list[2].ClientURLs = urls[2:]
			for n := 1; n <= len(urls); n++ {
				living := fetch.Living{Endpoints: urls[:n]}
				seen, err := InspectRestored(t.Context(), living, recovery.Source{})
				if err != nil || len(seen.Run.Members) != 3 || seen.Run.Members[2].Fault == "" {
					t.Fatalf("%d URLs: %+v, %v", n, seen.Run, err)
				}
				missing, unreached := slices.Equal(seen.Run.Missing, []string{"c"}), slices.Equal(seen.Run.Unreached, []string{"c"})
				if missing != c.missing || unreached == c.missing {
					t.Errorf("%d URLs: missing %q, unreached %q", n, seen.Run.Missing, seen.Run.Unreached)
				}
				running, err := Choose(t.Context(), living)
				if err != nil || len(running.Warnings()) != 1 || !strings.HasPrefix(running.Warnings()[0], "c of the running cluster") {
					t.Errorf("%d URLs of a running cluster: %q, %v", n, running.Warnings(), err)
				}
			}
		})
	}
}

// TestANamedAddressOfNoMember is one that was typed wrongly, or that of a member which was removed. Nobody knows.
func TestANamedAddressOfNoMember(t *testing.T) {
	_, urls := cluster(t, 9, []int64{20}, func(m *member) { m.links = []uint64{} })
	stray := closed(t)
	seen, err := InspectRestored(t.Context(), fetch.Living{Endpoints: append(urls, stray)}, recovery.Source{})
	if err != nil || !slices.Equal(seen.Run.Unreached, []string{stray}) || len(seen.Run.Missing) > 0 {
		t.Errorf("%+v, %v", seen.Run, err)
	}
}

// TestAMemberWhoseCertificateIsNotTrusted answers, as during the rotation of a CA.
func TestAMemberWhoseCertificateIsNotTrusted(t *testing.T) {
	other := httptest.NewUnstartedServer(nil)
	other.EnableHTTP2 = true
	other.StartTLS()
	defer other.Close()
	list, urls := cluster(t, 9, []int64{20, 20}, func(m *member) { m.links = []uint64{} })
	list[1].ClientURLs = []string{other.URL}
	seen, err := InspectRestored(t.Context(), fetch.Living{Endpoints: urls[:1]}, recovery.Source{})
	if err != nil || len(seen.Run.Refused) != 1 || len(seen.Run.Missing)+len(seen.Run.Unreached) > 0 {
		t.Errorf("%+v, %v", seen.Run, err)
	}
}

func TestAnotherMemberAtTheURLOfOne(t *testing.T) {
	_, old := cluster(t, 8, []int64{90}, nil)
	list, urls := cluster(t, 9, []int64{20, 20}, func(m *member) { m.links = []uint64{} })
	list[1].ClientURLs = old
	seen, err := InspectRestored(t.Context(), fetch.Living{Endpoints: urls[:1]}, recovery.Source{})
	if err != nil || !slices.Equal(seen.Run.Missing, []string{"b"}) ||
		!strings.Contains(seen.Run.Members[1].Fault, "member 1 of cluster 8 answers") {
		t.Errorf("%+v, %v", seen.Run, err)
	}
}

func TestSeparateClustersAreDamageWhetherRestoredOrNot(t *testing.T) {
	_, one := cluster(t, 8, []int64{90}, nil)
	_, other := cluster(t, 9, []int64{20, 20}, nil)
	living := fetch.Living{Endpoints: append(one, other...)}
	seen, restored := InspectRestored(t.Context(), living, recovery.Source{})
	if len(seen.Run.Members) != 3 {
		t.Errorf("%+v", seen.Run)
	}
	chosen, running := Choose(t.Context(), living)
	want := "2 separate clusters: a (" + one[0] + ") with cluster ID 8; a (" + other[0] + ") and b"
	for _, err := range []error{restored, running} {
		v, found := chosen.Inconsistency(err)
		if !found || v.Findings[0].Outcome != verify.Damaged || !strings.Contains(v.Findings[0].Text, want) {
			t.Errorf("%+v, %v", v, err)
		}
	}
}

func TestAClusterOfItsOwnAtTheURLOfAMember(t *testing.T) {
	list, urls := cluster(t, 9, []int64{20, 20}, nil)
	// After --force-new-cluster:
	alone := member{header: &pb.ResponseHeader{ClusterId: 9, MemberId: 2, Revision: 25}, list: list[1:], leader: 2}
	list[1].ClientURLs = []string{serve(t, alone)}
	if _, err := InspectRestored(t.Context(), fetch.Living{Endpoints: urls[:1]}, recovery.Source{}); !errors.Is(err, fetch.ErrOtherCluster) {
		t.Error(err)
	}
}

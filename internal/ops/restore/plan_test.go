package restore

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/startrevision"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func parseMembers(t *testing.T, values ...string) Members {
	t.Helper()
	members, err := ParseMembers(values)
	if err != nil {
		t.Fatal(err)
	}
	return members
}

func testSource() recovery.Source {
	return recovery.Source{SHA256: strings.Repeat("ab", 32), RestorePoint: 100, LastRecord: 100, Keys: 1}
}

func TestPlanDetectsTypos(t *testing.T) {
	plan := Plan{backup: "0123456789abcdef", members: "01234567", nonce: "0123456789ab", revision: 1_000_000_100}
	text := plan.String()
	if got, err := ParsePlan(" " + text + "\r\n"); got != plan || err != nil {
		t.Fatalf("got %v, %v, want %v", got, err, plan)
	}
	for i := range text {
		other := "1"
		if text[i] == '1' {
			other = "2"
		}
		for _, typed := range []string{text[:i], text[:i] + text[i+1:], text[:i] + other + text[i+1:]} {
			if _, err := ParsePlan(typed); !errors.Is(err, ErrBadPlan) {
				t.Errorf("ParsePlan(%q) returned %v, want %v", typed, err, ErrBadPlan)
			}
		}
	}
	plan.revision = math.MaxInt64
	if _, err := ParsePlan(plan.String()); !errors.Is(err, ErrBadPlan) {
		t.Errorf("a revision that overflows: got %v, want %v", err, ErrBadPlan)
	}
}

func TestEveryPlanHasItsOwnCluster(t *testing.T) {
	members := parseMembers(t, "a=http://a:2380")
	plan := newPlan(testSource(), members, 500)
	otherRevision := plan
	otherRevision.revision++
	for _, other := range []Plan{newPlan(testSource(), members, 500), otherRevision} {
		if members.clusterID(other) == members.clusterID(plan) {
			t.Errorf("plans %v and %v have the same cluster ID", plan, other)
		}
	}
}

func TestStartRevision(t *testing.T) {
	now := time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC)
	if got, err := startRevision(100, 0, now); got != startrevision.At(now) || err != nil {
		t.Errorf("the default: got %d, %v, want %d", got, err, startrevision.At(now))
	}
	if got, err := startRevision(100, 50, now); got != 150 || err != nil {
		t.Errorf("an explicit bump: got %d, %v, want 150", got, err)
	}
	for _, bump := range []uint64{maxRevision, math.MaxUint64} {
		if _, err := startRevision(100, bump, now); !errors.Is(err, recovery.ErrBadBump) {
			t.Errorf("bump %d: got %v, want %v", bump, err, recovery.ErrBadBump)
		}
	}
}

func TestMemberListIgnoresOrderAndFormatting(t *testing.T) {
	listed, notices, err := membersOf([]ledger.MemberSeat{
		{Name: "b", PeerURLs: []string{"http://b:2380"}, Learner: true},
		{PeerURLs: []string{"http://c:2380"}},
		{Name: "a", PeerURLs: []string{"http://a2:2380", "http://a1:2380"}},
	})
	if want := []noticeKind{noticeLearner, noticeUnstarted}; err != nil || !slices.Equal(kinds(notices), want) {
		t.Fatalf("got %v, %v, want %v", notices, err, want)
	}
	plan := newPlan(testSource(), listed, 500)
	if err := plan.checkMembers(parseMembers(t, "b=http://b:2380, a=http://a1:2380", "a=http://a2:2380")); err != nil {
		t.Error(err)
	}
	if err := plan.checkMembers(parseMembers(t, "a=http://b:2380,b=http://a1:2380,b=http://a2:2380")); !errors.Is(err, ErrOtherMembers) {
		t.Errorf("got %v, want %v", err, ErrOtherMembers)
	}
}

func TestInvalidMembers(t *testing.T) {
	for _, value := range []string{"", ",", "a", "=http://a:2380", "a=a:2380", "a=http://a", "a=http://a:2380,b=http://a:2380"} {
		if members, err := ParseMembers([]string{value}); err == nil {
			t.Errorf("ParseMembers(%q) returned %v, want an error", value, members)
		}
	}
	sameName := []ledger.MemberSeat{{Name: "a", PeerURLs: []string{"http://a:2380"}}, {Name: "a", PeerURLs: []string{"http://b:2380"}}}
	for _, listed := range [][]ledger.MemberSeat{nil, sameName} {
		if _, _, err := membersOf(listed); !errors.Is(err, ErrNoMembers) {
			t.Errorf("membersOf(%v) returned %v, want %v", listed, err, ErrNoMembers)
		}
	}
}

func TestLocalMember(t *testing.T) {
	members := parseMembers(t, "a=http://a:2380,b=http://b:2380")
	for _, test := range []struct{ name, peerURL, want string }{
		{name: "b", want: "b"},
		{peerURL: "http://b:2380", want: "b"},
		{name: "b", peerURL: "http://b:2380", want: "b"},
		{name: "a", peerURL: "http://b:2380"},
		{name: "c"},
		{peerURL: "http://c:2380"},
		{},
	} {
		got, err := members.local(t.Context(), test.name, strings.Fields(test.peerURL))
		if got.Name != test.want || errors.Is(err, ErrUnknownMember) != (test.want == "") {
			t.Errorf("%+v: got %v, %v, want member %q", test, got, err, test.want)
		}
	}
}

func TestNamelessMemberOfEtcd35IsNotLeftOut(t *testing.T) {
	source := testSource()
	source.Members = []ledger.MemberSeat{{Name: "a", PeerURLs: []string{"http://a:2380"}}, {PeerURLs: []string{"http://b:2380"}}}
	for version, want := range map[string]error{"3.4.0": nil, "3.5.0": ErrNoMembers, "3.6.0": nil} {
		source.ClusterVersion = version
		if err := checkNames(source); !errors.Is(err, want) {
			t.Errorf("etcd %s: got %v, want %v", version, err, want)
		}
	}
}

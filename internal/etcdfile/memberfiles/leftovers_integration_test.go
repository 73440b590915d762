//go:build integration

package memberfiles

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

func TestEveryAccountFindsTheSameLeftover(t *testing.T) {
	t.Parallel()
	dir := etcdtest.Fixture(t, "upgrade-forced", false, nil)
	files := read(t, dir, nil)
	snapshot := describe(t, filepath.Join(dir, "snapshot.db"))
	leftovers, _ := files.LeftoverMembers(snapshot)
	if len(leftovers) != 1 {
		t.Fatalf("got the leftover members %+v, want one", leftovers)
	}
	id := leftovers[0].ID
	if got, ok := files.LeftoversAmong(snapshot.MemberIDs(), snapshot.RaftIndex); !ok || !slices.Equal(got, []identity.MemberID{id}) {
		t.Errorf("got %v in a running member's list, want %s", got, id)
	}
	if got, ok := files.LeftoversAmong(snapshot.MemberIDs(), files.WAL.Last().Index+1); ok {
		t.Errorf("got %v from files that are older than the list", got)
	}
	if got := SuspectedLeftovers(snapshot); len(got) != 1 || got[0].ID != id {
		t.Errorf("got the suspects %+v, want %s", got, id)
	}
	existing := slices.DeleteFunc(snapshot.MemberIDs(), func(other identity.MemberID) bool { return other == id })
	if got := UnlistedLeftovers(snapshot, files.WAL.Member, existing); !strings.Contains(got, id.String()) {
		t.Errorf("got the warning %q, want it to mention %s", got, id)
	}
	// The list may be older than the snapshot, so it may lack a member that has just been added.
	if got := UnlistedLeftovers(snapshot, files.WAL.Member, []identity.MemberID{files.WAL.Member, id}); got != "" {
		t.Errorf("got the warning %q for real members", got)
	}
}

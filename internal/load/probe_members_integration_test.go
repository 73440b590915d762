//go:build integration

package load

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// The second member is a cluster of its own, so it never sees what the probe writes.
func TestProbesCheckEveryMember(t *testing.T) {
	t.Parallel()
	first := loadtest.StartMember(t)
	members := []Member{{"m1", first.Dial(t)}, {"m2", loadtest.StartMember(t).Dial(t)}}
	for range 5 { // reach the probe's revisions
		_, err := members[1].Client.Put(t.Context(), "/other", "x")
		check(t, err)
	}
	result := idleLoad(first).RunProbes(t.Context(), members, Compaction())
	check(t, result.Err)
	if len(result.Violations) == 0 || result.Violations[0].Kind != verdict.Uncompacted {
		t.Fatalf("got %+v, want a member that serves a compacted revision", result.Violations)
	}
	for _, v := range result.Violations {
		if v.Member != "m2" {
			t.Errorf("got %+v, want only violations of m2", v)
		}
	}
}

//go:build integration

package replay

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

func TestHalfOfTheVotersOverlapEveryQuorum(t *testing.T) {
	t.Parallel()
	two := soleVoter().change(raftpb.ConfChangeAddNode, 2).put("a", "b")
	four := newLog().change(raftpb.ConfChangeAddNode, 4).put("a", "b")
	for name, c := range map[string]struct {
		log  raftLog
		wals uint64
		want string
	}{
		"one of two":  {two, 1, "a b"},
		"two of four": {four, 2, "a b"},
		"one of four": {four, 1, "a"},
	} {
		var dirs []string
		for member := range c.wals {
			dirs = append(dirs, stopped(t, member+1, c.log, c.log.last()-1))
		}
		result, err := replayed(t, Options{}, dirs...)
		check(t, err)
		if got := keysIn(t, result.File); got != c.want || result.Complete != (c.want == "a b") {
			t.Errorf("%s: got the keys %q and %+v, want %q", name, got, result, c.want)
		}
	}
}

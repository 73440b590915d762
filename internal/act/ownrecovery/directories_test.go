package ownrecovery

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

func TestCheckOneClusterNamesTheMistake(t *testing.T) {
	// dir returns the directory of a member whose initial cluster has the given members.
	dir := func(member identity.MemberID, initial ...identity.MemberID) Directory {
		return Directory{Member: member, Cluster: identity.ComputeClusterID(initial)}
	}
	for name, c := range map[string]struct {
		filled []Directory
		want   string // empty if the directories form a cluster
	}{
		"all members":          {[]Directory{dir(1, 1, 2), dir(2, 1, 2)}, ""},
		"only the first":       {[]Directory{dir(1, 1)}, ""},
		"alone":                {[]Directory{dir(1, 1), dir(2, 2)}, "each member alone"},
		"alone, with defaults": {[]Directory{dir(1, 1), dir(1, 1)}, "each member alone"},
		"one name":             {[]Directory{dir(1, 1, 2), dir(1, 1, 2)}, "the same member"},
		"a further member":     {[]Directory{dir(1, 1, 2)}, "has other members"},
	} {
		err := checkOneCluster("restore.sh", c.filled)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v; want %q", name, err, c.want)
		}
	}
}

package verify

import (
	"strings"
	"testing"
)

func TestBumpRemedyFitsTheMembersVersion(t *testing.T) {
	for version, hasFlag := range map[string]bool{"3.4.23": false, "3.5.9": false, "3.5.10": true, "3.6.0": true, "": true} {
		recovery := ExternalRecovery{Members: []MemberStatus{{Name: "down"}, {Name: "m2", Version: version}}}
		if got := recovery.remedy(Rewound); strings.Contains(got, "--bump-revision") != hasFlag {
			t.Errorf("etcd %q: got %q", version, got)
		}
	}
}

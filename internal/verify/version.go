package verify

import (
	"slices"
	"strings"
)

// MemberVersion is the etcd version that a member reported.
type MemberVersion struct {
	Member    string `json:"member"`
	Version   string `json:"version"`
	Requested string `json:"asked,omitempty"` // the version that the drill meant to start; empty if unknown
}

// checkEtcdVersions checks that each member ran the requested etcd version.
func (j *judge) checkEtcdVersions() {
	for _, r := range j.ev.Ran {
		if r.Requested != "" && r.Version != r.Requested {
			j.findings.fail(claimVersion, Finding{Kind: WrongVersion, Member: r.Member},
				"member %s reports etcd version %s, but version %s was requested", r.Member, r.Version, r.Requested)
		}
	}
}

func (j *judge) versionClaim() Claim {
	var versions []string
	for _, r := range j.ev.Ran {
		versions = append(versions, r.Version)
	}
	slices.Sort(versions)
	return j.findings.claim(claimVersion, "the members reported etcd version "+strings.Join(slices.Compact(versions), " and "))
}

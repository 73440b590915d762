package verify

import (
	"cmp"
	"slices"
	"strings"
)

// MemberVersion is the etcd version that a member reported.
type MemberVersion struct {
	Member    string `json:"member"`
	Version   string `json:"version"`
	Requested string `json:"asked,omitempty"` // the version that the drill meant to start; empty if unknown
	// Unread is the reason why Version is empty.
	Unread string `json:"unread,omitempty"`
}

// checkEtcdVersions checks that each member ran the requested etcd version.
func (j *judge) checkEtcdVersions() {
	for _, r := range j.ev.Ran {
		if r.Version == "" && rulesOf(j.ev.Format).requiresChecks {
			j.findings.miss(CheckVersion, r.Member, cmp.Or(r.Unread, "the member reported no version"))
			continue
		}
		j.findings.pass(CheckVersion, r.Member, 1)
		if r.Requested != "" && r.Version != r.Requested {
			j.findings.fail(CheckVersion, Finding{Kind: WrongVersion, Member: r.Member},
				"member %s reports etcd version %s, but version %s was requested", r.Member, r.Version, r.Requested)
		}
	}
}

func (j *judge) versionClaim() Claim {
	var versions []string
	for _, r := range j.ev.Ran {
		if r.Unread == "" {
			versions = append(versions, r.Version)
		}
	}
	slices.Sort(versions)
	return j.findings.claim(CheckVersion, "the members reported etcd version "+strings.Join(slices.Compact(versions), " and "))
}

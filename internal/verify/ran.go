package verify

import (
	"slices"
	"strings"
)

// MemberVersion is the version of etcd that a member said it runs.
type MemberVersion struct {
	Member  string `json:"member"`
	Version string `json:"version"`
	Asked   string `json:"asked,omitempty"` // what it was started as; empty if that is not known
}

// checkVersionsRun requires that each member ran the version that it was started as.
func (j *judge) checkVersionsRun() {
	for _, r := range j.ev.Ran {
		if r.Asked != "" && r.Version != r.Asked {
			j.notes.damaged(claimRan, Finding{Kind: WrongVersion, Member: r.Member},
				"member %s says that it runs etcd %s; it was started as %s", r.Member, r.Version, r.Asked)
		}
	}
}

func (j *judge) ranClaim() Claim {
	var versions []string
	for _, r := range j.ev.Ran {
		versions = append(versions, r.Version)
	}
	slices.Sort(versions)
	return j.notes.claim(claimRan, "the members said that they ran etcd "+strings.Join(slices.Compact(versions), " and "))
}

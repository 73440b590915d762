package replay

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// majorityDoubt checks that at least half of the voters have stopped and have intact WALs. They overlap every quorum, so the most
// up-to-date of their logs has every acknowledged write, and the cluster cannot have committed anything else. That must hold for each
// membership that may have been in effect since the last entry that is known to be committed. It returns "" if it does.
func (p plan) majorityDoubt(sources []*source) string {
	for _, voters := range p.lastMemberships() {
		stale := staleSources(sources, voters, p.reach())
		counted := map[identity.MemberID]bool{}
		var excluded []string
		for _, s := range sources {
			why := s.whyNotCounted(p.base, voters)
			if why == "" && slices.Contains(stale, s) {
				why = "may have been copied before its member stopped, because a different source shows later progress"
			}
			if why == "" {
				counted[s.Member] = true
			} else {
				excluded = append(excluded, shell.Path(s.name)+" "+why)
			}
		}
		if needed := max(len(voters)-quorum(voters)+1, 1); len(counted) < needed {
			doubt := fmt.Sprintf("that needs intact WALs from %d of the %s, all stopped, but the sources have %d",
				needed, english.Plural(len(voters), "voting member", ""), len(counted))
			if len(excluded) > 0 {
				doubt += " (" + strings.Join(excluded, "; ") + ")"
			}
			return doubt
		}
	}
	return ""
}

func quorum(voters []identity.MemberID) int { return len(voters)/2 + 1 }

// lastMemberships returns the sets of voters that may have been in effect since the last committed entry. A change takes effect only when
// it is applied, so the previous membership counts until the next entry is committed.
func (p plan) lastMemberships() [][]identity.MemberID {
	c := p.cluster.clone()
	memberships := [][]identity.MemberID{c.ids(false)}
	for _, change := range p.changes() {
		c.apply(change)
		if change.Index < p.reach() {
			memberships = nil
		}
		memberships = append(memberships, c.ids(false))
	}
	return memberships
}

// whyNotCounted returns why the WAL does not count toward half of the voters, or "".
func (s *source) whyNotCounted(b *base, voters []identity.MemberID) string {
	reachesBase := func(s *source) bool { return s.Last().Index >= b.position.Index && s.Last().Term > 1 }
	switch {
	case s.EndIsDamaged():
		return "is corrupt"
	case !slices.Contains(voters, s.Member):
		return "is not from a voting member"
	case s.Running:
		return "belongs to a running member"
	case s.isBehind:
		return "ends before its member's database"
	case s.CutShort:
		return "has been cut short"
	case s.MayContinue:
		return "may lack its last file"
	case !reachesBase(s) && !slices.ContainsFunc(s.related, reachesBase):
		return "may be from a member that has started without its data"
	}
	return ""
}

// staleSources returns the WALs of which at least one cannot be its member's final state. A majority has stored every committed entry, and
// has voted in the term of every entry. If too many WALs lack either, nothing shows which of them are outdated.
func staleSources(sources []*source, voters []identity.MemberID, committed uint64) (stale []*source) {
	var lastTerm uint64
	for _, s := range sources {
		lastTerm = max(lastTerm, s.Last().Term)
	}
	for _, lags := range []func(*source) bool{
		func(s *source) bool { return s.Last().Index < committed },
		func(s *source) bool { return s.LastTerm < lastTerm },
	} {
		lagging := map[identity.MemberID]bool{}
		for _, s := range sources {
			hasLaterCopy := slices.ContainsFunc(sources, func(other *source) bool { return other.Member == s.Member && !lags(other) })
			if lags(s) && !hasLaterCopy && slices.Contains(voters, s.Member) {
				lagging[s.Member] = true
			}
		}
		for _, s := range sources {
			isSuperseded := !lagging[s.Member]
			if lags(s) && (isSuperseded || len(lagging) > len(voters)-quorum(voters)) {
				stale = append(stale, s)
			}
		}
	}
	return stale
}

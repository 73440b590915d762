// Package startrevision decides at which revision a restored cluster starts, so that no client ever sees the revision go back.
//
// A fixed bump is not enough. If a backup is restored twice, the second cluster starts below revisions that the first has served, and a
// new host has no record of those. The revision therefore comes from the clock, which every host has.
package startrevision

import "time"

const (
	// perSecond exceeds the long-term write rate of a cluster, so a cluster that starts at the clock's revision stays below it. It keeps
	// revisions below 10^14, above which Lua clients print them in scientific notation.
	perSecond = 10_000
	// margin exceeds the number of revisions that a cluster writes between two backups.
	margin = 1_000_000_000
)

// At returns the clock's revision. It is negative before 2026.
func At(now time.Time) int64 {
	epoch := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	return int64(now.Sub(epoch) / (time.Second / perSecond))
}

// After returns the starting revision for a cluster whose highest known revision is highest, which must not exceed 2^62.
//
// That is the clock's revision, with nothing added, because any lead over the clock is hidden from the next restore on a new host. Only a
// cluster that is already ahead, after a different bump or with a wrong clock, starts higher.
func After(highest int64, now time.Time) int64 {
	switch clock := At(now); {
	case highest+1 < clock: // a watch that resumes at highest+1 is canceled only below the starting revision
		return clock
	case highest < 2*clock: // the clock will catch up
		return highest + margin
	default: // a later restore of the same backup must still start higher
		return highest + max(margin, clock)
	}
}

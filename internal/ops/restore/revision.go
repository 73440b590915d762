package restore

import (
	"math"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/startrevision"
)

// revisionNotices warns if a new plan may start below revisions that clients have seen. That takes a backup that is ahead of the clock, so
// that only the cluster's data, its members or a record of a plan would show its revision.
func (s situation) revisionNotices(now time.Time) []notice {
	hasData := s.local.live.RestorePoint > 1 // an empty database is at revision 1
	hasRecord := len(s.local.jobs) > 0 || len(s.usedBefore) > 0
	hasWitness := slices.ContainsFunc(s.running.of(oldCluster), func(m sighting) bool { return m.Revision > 1 })
	isKnown := s.source.RestorePoint < startrevision.At(now) || hasData || hasRecord || hasWitness
	if !s.createsPlan || isKnown {
		return nil
	}
	return []notice{noticef(noticeRevision,
		"The backup's revision is ahead of this host's clock, and nothing shows the cluster's last revision. If the cluster has been "+
			"restored since, clients may have seen revisions above %d, and their watches would miss changes. In that case, "+
			"restart all clients after the restore, or specify a --bump-revision that leads beyond their revisions.", s.plan.revision)}
}

// outgrows32Bits reports whether a new plan takes the cluster's revision beyond a signed 32-bit integer for the first time.
func (s situation) outgrows32Bits() bool {
	highest, _ := s.highestRevision()
	return s.createsPlan && highest <= math.MaxInt32 && s.plan.revision > math.MaxInt32
}

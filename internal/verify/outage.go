package verify

import (
	"cmp"
	"slices"
	"time"
)

// outageObserved is the minimum time for which the survivors must have no leader. After the loss of only the leader, linearizable reads
// fail for up to 1.5 s.
const outageObserved = 3 * time.Second

// checkOutage requires an observed loss of quorum, and of the survivors all that they can do alone. Without survivors, the observed exits
// of all members are enough.
func (j *judge) checkOutage() {
	if !j.ev.Demands.QuorumLoss {
		return
	}
	o := j.ev.Outage
	if o.Wrong != "" {
		j.notes.damaged(claimOutage, Finding{Kind: Helpless}, "%s", o.Wrong)
	}
	switch {
	case !o.QuorumLost:
		j.notes.doubted(claimOutage, Finding{Kind: NoDisaster}, "the loss of quorum was not proved: %s", cmp.Or(o.Reason, "no reason was given"))
	case len(o.Survivors) > 0 && o.Observed < outageObserved:
		j.notes.doubted(claimOutage, Finding{Kind: NoDisaster},
			"the loss of quorum was watched for %s only; less than %s may be a mere election", o.Observed, outageObserved)
	}
}

// checkCanary requires that the recovered cluster acknowledged a write above the restore point, and that every member has it.
func (j *judge) checkCanary() {
	if j.onlyRead() {
		return
	}
	c := j.ev.Canary
	f := Finding{Kind: Dead, Key: c.Key, Revision: c.Revision}
	if !c.Acknowledged {
		j.notes.damaged(claimCanary, f, "the recovered cluster did not acknowledge a write of %q", c.Key)
		return
	}
	switch {
	case j.ref == nil || j.ref.shared || c.Revision > j.ref.revision:
	case j.ref.renumbered: // its revisions are not those of the old cluster
		j.notes.hazard("clients that watch miss changes: the restored cluster goes on at revision %d, and the restored data had revision %d; "+
			"restore with --bump-revision 1000000000 --mark-compacted", c.Revision, j.ref.revision)
	default:
		j.notes.damaged(claimCanary, f, "the recovered cluster gave a new write the revision %d, which is not above the restore point %d",
			c.Revision, j.ref.revision)
	}
	for _, m := range j.ev.Restored {
		if !slices.Contains(c.SeenBy, m.Name) {
			f.Member = m.Name
			j.notes.damaged(claimCanary, f, "member %s does not show the new write of %q", m.Name, c.Key)
		}
	}
	if f.Member == "" && len(c.SeenBy) < j.ev.Members {
		j.notes.damaged(claimCanary, f, "%d of %d members show the new write of %q", len(c.SeenBy), j.ev.Members, c.Key)
	}
}

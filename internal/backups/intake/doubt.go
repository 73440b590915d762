package intake

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// doubtKind is a way in which a backup may have lost data.
type doubtKind int

const (
	earlierState doubtKind = iota // it has nothing that its reference lacks
	lostKeys                      // it continues an earlier backup, but has lost most of the keys
	otherHistory                  // nothing shows that it continues an earlier backup
	unverified                    // the backup command has not accepted it
)

// doubt is the reason why a backup is not restored unless the user specifies it.
type doubt struct {
	kind   doubtKind
	reason string
	// reference is the last earlier backup that is not in doubt. Only an unverified backup can lack one.
	reference *Backup
	// isReferenceBetter is set if the reference has the lost data, and the cluster has not been used for long since.
	isReferenceBetter bool
	// affectsCheck is set unless the member may have lagged, or an earlier backup of the same history already shows the drop in keys.
	affectsCheck bool
	// hasStartedOver is set if the backup is from a cluster that has none of the reference's data.
	hasStartedOver bool
}

// seriesOf returns the usable backups, oldest first and ending with newest. It omits a member's backup that is behind the one that another
// member has just saved.
func seriesOf(eligible []*Backup, newest *Backup) (series []*Backup) {
	for _, b := range slices.Backward(eligible) {
		if b == newest || !isUsable(b) {
			continue
		}
		if n := len(series); n == 0 || !b.isBehind(series[n-1]) || !series[n-1].isInSetOf(b) {
			series = append(series, b)
		}
	}
	if isUsable(newest) {
		series = append(series, newest)
	}
	return series
}

// isInSetOf reports whether a different job took the backup along with a later one.
func (b *Backup) isInSetOf(later *Backup) bool { return b.job != later.job && b.wasTakenWith(later) }

// isRead reports whether the backup's records are available. An old compressed backup may not have been extracted.
func (b *Backup) isRead() bool { return isUsable(b) && b.db != "" && b.Source.RestorePoint > 0 }

// isUnverified reports whether the backup command has kept the snapshot without verifying it.
func (b *Backup) isUnverified() bool { return strings.HasSuffix(b.bareName(), "-unverified.db") }

func hasForked(r offline.Relation) bool { return r.Differs || r.Skipped }

// continues reports whether nothing shows that the cluster was restored or replaced between two backups.
func (b *Backup) continues(earlier *Backup, r offline.Relation) bool {
	return b.SharesMember(earlier) && !hasForked(r)
}

// judge holds the state of judgeSeries.
type judge struct {
	compared *comparisons
	keys     map[*Backup]int64
	trusted  []*Backup // the backups with writes that are not in doubt, oldest first
	doubted  []*Backup // the backups since the last trusted one
	hasGap   bool      // the previous backup has not been read
	warnings []string
}

// judgeSeries sets the doubt of each backup in a series, and returns the warnings about the last one.
func (u *unpacker) judgeSeries(series []*Backup, compared *comparisons) (warnings []string, err error) {
	read := slices.DeleteFunc(slices.Clone(series), func(b *Backup) bool { return !b.isRead() })
	compared.series = read
	j := judge{compared: compared}
	if j.keys, err = u.countKeys(read); err != nil {
		return nil, err
	}
	for _, b := range series {
		b.doubt = nil
		if b.isRead() && len(j.trusted) > 0 {
			if b.doubt, err = j.doubtAbout(b); err != nil {
				return nil, err
			}
		}
		j.add(b)
	}
	abandoned, err := compared.abandoned()
	if len(abandoned) > 0 {
		j.warnings = append(j.warnings, fmt.Sprintf("a restore has abandoned writes that are in %s, so %s does not have them",
			listNames(abandoned), DisplayName(read[len(read)-1].Name)))
	}
	return j.warnings, err
}

// add completes the doubt about a backup, and makes the backup the predecessor of the next one.
func (j *judge) add(b *Backup) {
	if b.doubt == nil && b.isUnverified() {
		b.doubt = &doubt{kind: unverified, reason: "`etcd-drill backup` did not verify " + DisplayName(b.Name)}
		if n := len(j.trusted); n > 0 {
			b.doubt.reference = j.trusted[n-1]
			b.doubt.isReferenceBetter = !b.recorded.hadNoVerdict && !j.wasUsedInDoubt(b)
		}
	}
	j.hasGap = !b.isRead()
	switch {
	case j.hasGap:
	case b.doubt != nil && len(j.trusted) > 0:
		j.doubted = append(j.doubted, b)
	case b.Source.RestorePoint > 1: // an unverified first backup is still evidence about the next one
		j.trusted = append(j.trusted, b)
		j.doubted = nil
	}
}

// doubtAbout compares a backup with the earlier ones: first its history, and then its number of keys. It returns nil if the backup
// continues one that is not in doubt.
func (j *judge) doubtAbout(b *Backup) (*doubt, error) {
	reference := j.trusted[len(j.trusted)-1]
	relation, err := j.compared.relate(reference, b)
	if err != nil {
		return nil, err
	}
	name, referenceName := DisplayName(b.Name), DisplayName(reference.Name)
	d := &doubt{reference: reference, affectsCheck: hasForked(relation) || !b.mayLag(reference)}
	if relation.Contained && b.Source.RestorePoint < reference.Source.RestorePoint {
		d.kind = earlierState
		d.reason = fmt.Sprintf("%s is only an earlier state of %s", name, referenceName)
		d.isReferenceBetter = true
		d.hasStartedOver = d.affectsCheck && !relation.Shared
		return d, nil
	}
	isRelated, err := j.isRelated(b, reference, relation)
	before, after := j.keys[reference], j.keys[b]
	hasDropped := hasLostMost(before, after)
	if err != nil || isRelated && !hasDropped {
		return nil, err
	}
	// Somebody who has restored the cluster did not want the reference.
	isSameCluster := relation.Shared && !hasForked(relation) || !relation.Shared && b.isInPlaceOf(reference)
	d.isReferenceBetter = isSameCluster && (hasDropped || relation.Differs && after < before) && !j.wasUsedInDoubt(b)
	drop := fmt.Sprintf("the number of keys without a lease has dropped from %d in %s to %d in %s", before, referenceName, after, name)
	if isRelated {
		d.kind = lostKeys
		d.reason = drop
		// A cluster that was emptied looks like one that was restored if its clients repeat their first writes.
		d.affectsCheck = hasForked(relation) || j.isNewDrop(b)
		return d, nil
	}
	d.kind = otherHistory
	d.reason = fmt.Sprintf("%s does not continue the history of %s", name, referenceName)
	if hasDropped {
		d.reason += ", and " + drop
		d.affectsCheck = true
	}
	d.hasStartedOver = d.affectsCheck && !relation.Shared
	return d, nil
}

// isNewDrop reports whether a backup that has lost most of the keys is the first to show that, or has lost most of the remaining ones too.
func (j *judge) isNewDrop(b *Backup) bool {
	for _, earlier := range slices.Backward(j.doubted) {
		if earlier.doubt.kind == lostKeys && !earlier.isInSetOf(b) {
			return hasLostMost(j.keys[earlier], j.keys[b])
		}
	}
	return true
}

// isRelated reports whether a backup shares a record with one that is not in doubt. If compaction has left no record to compare, the
// revisions and members decide.
func (j *judge) isRelated(b, reference *Backup, relation offline.Relation) (bool, error) {
	previous := j.predecessorOf(b)
	if relation.Shared {
		// With a lower revision, it is an earlier state unless something shows a restore.
		hasAdvanced := previous.Source.RestorePoint < b.Source.RestorePoint
		return hasAdvanced || !b.isBehind(reference) || hasForked(relation) || b.supersedes(reference), nil
	}
	withPrevious, err := j.compared.relate(previous, b)
	if err != nil {
		return false, err
	}
	continues := withPrevious.Shared && !hasForked(withPrevious) || b.continues(previous, withPrevious)
	hadStartedOver := previous.doubt != nil && previous.doubt.hasStartedOver
	mayContinue := !hadStartedOver && !relation.Differs && b.Source.RestorePoint >= reference.Source.RestorePoint
	switch {
	case mayContinue && j.hasGap: // the members may have been replaced in the meantime
		j.warnings = append(j.warnings, fmt.Sprintf("a loss of data between %s and %s cannot be ruled out, because compaction has left no "+
			"record to compare. To compare the backups between them too, run `etcd-drill inspect` on the directory",
			DisplayName(reference.Name), DisplayName(b.Name)))
		return true, nil
	case mayContinue && continues:
		return true, nil
	case continues && previous.doubt != nil && previous.doubt.kind == otherHistory: // it has no older records than that one
		return false, nil
	}
	relations, err := j.compared.relateAll(j.trusted, b)
	return slices.ContainsFunc(relations, func(r offline.Relation) bool { return r.Shared }), err
}

// predecessorOf returns the last backup that has been judged, except for stray backups of a different cluster than b's.
func (j *judge) predecessorOf(b *Backup) *Backup {
	for _, earlier := range slices.Backward(j.doubted) {
		if !earlier.doubt.hasStartedOver || earlier.SharesMember(b) {
			return earlier
		}
	}
	return j.trusted[len(j.trusted)-1]
}

// wasUsedInDoubt reports whether a backup between the last trusted one and b has writes of its own that may be worth keeping.
func (j *judge) wasUsedInDoubt(b *Backup) bool {
	return slices.ContainsFunc(j.doubted, func(earlier *Backup) bool {
		isRejected := earlier.doubt.kind == unverified && !earlier.recorded.hadNoVerdict
		return earlier.doubt.kind != earlierState && !isRejected && !earlier.isInSetOf(b)
	})
}

// isInPlaceOf reports whether the backup's cluster has a member ID or an address of another backup's.
func (b *Backup) isInPlaceOf(other *Backup) bool {
	return b.SharesMember(other) || b.sharesPeerURL(other)
}

// mayLag reports whether the backup may be from a member that was behind the one that an earlier backup is from.
func (b *Backup) mayLag(earlier *Backup) bool {
	wasTakenTogether := len(b.Source.Members) > 1 && b.Saved.Sub(earlier.Saved).Abs() <= clockJitter
	return b.isBehind(earlier) && (b.recorded.isBehind || !b.recorded.isRewound && wasTakenTogether)
}

package intake

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// doubtKind is a way in which a backup may have lost data.
type doubtKind int

const (
	earlierState doubtKind = iota // it has nothing that its reference lacks
	lostKeys                      // it has lost most of the keys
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
	// isNews is set if no earlier backup shows this loss. Only then does it affect the result of a check.
	isNews bool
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

// isRead reports whether the backup's records are available. An old compressed backup has not been extracted.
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
}

// judgeSeries sets the doubt of each backup in a series. It returns the backups with writes that a restore has abandoned, newest first.
func judgeSeries(ctx context.Context, series []*Backup, compared *comparisons) (abandoned []*Backup, err error) {
	read := slices.DeleteFunc(slices.Clone(series), func(b *Backup) bool { return !b.isRead() })
	compared.series = read
	j := judge{compared: compared}
	if j.keys, err = countKeys(ctx, read); err != nil {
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
	return compared.abandoned()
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
	switch {
	case !b.isRead():
		if n := len(j.trusted); n > 0 && !j.trusted[n-1].wasTakenWith(b) { // anything may have happened since
			j.trusted, j.doubted = nil, nil
		}
	case b.doubt != nil && len(j.trusted) > 0:
		j.doubted = append(j.doubted, b)
	case b.Source.RestorePoint > 1: // an unverified first backup is still evidence about the next one
		j.trusted = append(j.trusted, b)
		j.doubted = nil
	}
}

// doubtAbout compares a backup with the earlier ones. It returns nil if the backup continues one that is not in doubt.
func (j *judge) doubtAbout(b *Backup) (*doubt, error) {
	reference := j.trusted[len(j.trusted)-1]
	relation, err := j.compared.relate(reference, b)
	if err != nil {
		return nil, err
	}
	name, referenceName := DisplayName(b.Name), DisplayName(reference.Name)
	d := &doubt{reference: reference}
	switch before, after := j.keys[reference], j.keys[b]; {
	case relation.Contained && b.Source.RestorePoint < reference.Source.RestorePoint:
		d.kind = earlierState
		d.reason = fmt.Sprintf("%s is only an earlier state of %s", name, referenceName)
		d.isReferenceBetter = true
	case hasLostMost(before, after):
		d.kind = lostKeys
		d.reason = fmt.Sprintf("the number of keys without a lease has dropped from %d in %s to %d in %s", before, referenceName, after, name)
		// Somebody who has restored the cluster did not want the reference.
		isSameCluster := relation.Shared && !hasForked(relation) || !relation.Shared && b.isInPlaceOf(reference)
		d.isReferenceBetter = isSameCluster && !j.wasUsedInDoubt(b)
	default:
		if isRelated, err := j.isRelated(b, reference, relation); isRelated || err != nil {
			return nil, err
		}
		d.kind = otherHistory
		d.reason = fmt.Sprintf("%s does not continue the history of %s", name, referenceName)
		hasStartedOver := relation.Differs && b.isInPlaceOf(reference)
		d.isReferenceBetter = hasStartedOver && after < before && !j.wasUsedInDoubt(b)
	}
	showsLoss := func(earlier *Backup) bool {
		kind := earlier.doubt.kind
		return !earlier.isInSetOf(b) && (kind == d.kind || kind == lostKeys || kind == otherHistory)
	}
	d.isNews = !slices.ContainsFunc(j.doubted, showsLoss) && (d.kind == lostKeys || hasForked(relation) || !b.mayLag(reference))
	return d, nil
}

// isRelated reports whether a backup shares a record with one that is not in doubt. If compaction has left no record to compare, the
// revisions and members decide.
func (j *judge) isRelated(b, reference *Backup, relation offline.Relation) (bool, error) {
	previous := reference
	if n := len(j.doubted); n > 0 {
		previous = j.doubted[n-1]
	}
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
	if continues && !relation.Differs && b.Source.RestorePoint >= reference.Source.RestorePoint {
		return true, nil
	}
	if continues && previous.doubt != nil && previous.doubt.kind == otherHistory { // it has no older records than that one
		return false, nil
	}
	relations, err := j.compared.relateAll(j.trusted, b)
	return slices.ContainsFunc(relations, func(r offline.Relation) bool { return r.Shared }), err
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

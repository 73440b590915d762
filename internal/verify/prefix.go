package verify

import (
	"cmp"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// checkPrefix reads the history of the reference once. It must hold every revision above the compaction point and up to R, each with
// exactly the changes of the acknowledged write that owns it. Revisions without such a write are left to explainRest. Without a ledger,
// only missing revisions and records can be found.
func (j *judge) checkPrefix() error {
	owned := ledger.NewCursor(j.book.owned.Sorted())
	defer owned.Stop()
	due := j.ref.first()
	for g, err := range groups(j.ref.history, j.ref.compacted) {
		if err != nil {
			return err
		}
		for _, r := range g.Records {
			j.history.Add(r)
		}
		j.absent(owned, due, min(g.Rev, j.ref.revision+1))
		var owners []write
		for owned.OK && owned.Head.Rev == g.Rev {
			owners = append(owners, owned.Take())
		}
		j.checkRevision(g, owners, j.knownBy(owned))
		due = max(due, g.Rev+1)
	}
	j.absent(owned, due, j.ref.revision+1)
	return owned.Err
}

// knownBy returns a time at which the current revision existed: when a response with a later revision had returned, or else when the
// cluster could not commit any more. It is 0 if no such time is known.
func (j *judge) knownBy(owned *ledger.Cursor[write]) int64 {
	if owned.OK {
		return owned.Head.Return
	}
	return cmp.Or(j.lostBy, j.ceased())
}

// absent reports the revisions in [due, end) as missing in the history.
func (j *judge) absent(owned *ledger.Cursor[write], due, end int64) {
	for owned.OK && owned.Head.Rev < end {
		w := owned.Take()
		j.unclaimed(due, w.Rev)
		for _, c := range w.Effects {
			j.gone(w, c)
		}
		due = max(due, w.Rev+1)
	}
	j.unclaimed(due, end)
}

// unclaimed reports missing revisions that no acknowledged write owns. etcd uses every revision, so they were lost.
func (j *judge) unclaimed(due, end int64) {
	if due < end {
		j.notes.damaged(claimPrefix, Finding{Kind: Missing, Revision: due},
			"revisions %d to %d have no record in %s, which must hold every revision up to %d", due, end-1, j.ref.name(), j.ref.revision)
	}
}

// gone reports an acknowledged change without a record in the history.
func (j *judge) gone(w write, c ledger.Change) {
	f := Finding{Kind: Missing, Key: c.Key, Revision: w.Rev}
	what := "put"
	if c.Delete {
		f.Kind, what = Undeleted, "delete"
	}
	j.notes.damaged(claimPrefix, f, "%s was acknowledged at revision %d; %s has no record of its %s of %q",
		w, w.Rev, j.ref.name(), what, c.Key)
}

// checkRevision compares one revision of the history with the acknowledged writes that own it. There should be exactly one.
func (j *judge) checkRevision(g group, owners []write, knownBy int64) {
	records := sortedByKey(g.Records)
	if g.Rev > j.ref.revision {
		j.phantoms(g.Rev, records, "which is above the restore point %d", j.ref.revision)
		return
	}
	if j.bySource() {
		j.compared.Revisions++
		j.checkNumbers(leftover{Rev: g.Rev, Records: g.Records, Gap: hasGap(g.Records)})
		return
	}
	best, shared := -1, 0
	for i, w := range owners {
		if n := overlap(w.Effects, records); n > shared {
			best, shared = i, n
		}
	}
	for i, w := range owners {
		switch {
		case i == best:
		case len(owners) > 1:
			j.usedTwice(w, owners)
		default:
			for _, c := range w.Effects {
				j.gone(w, c)
			}
		}
	}
	if best < 0 {
		j.rest.add(leftover{Rev: g.Rev, Records: records, KnownBy: knownBy, Gap: hasGap(g.Records)})
		return
	}
	j.by.acknowledged++
	j.compared.Revisions++
	j.checkWrite(owners[best], records, hasGap(g.Records))
}

func (j *judge) usedTwice(w write, owners []write) {
	f := Finding{Kind: Changed, Revision: w.Rev}
	if len(w.Effects) > 0 {
		f.Key = w.Effects[0].Key
	}
	j.notes.damaged(claimPrefix, f, "%s claims revision %d, which is used twice: %d acknowledged writes own it", w, w.Rev, len(owners))
}

// checkWrite compares an acknowledged write with the records of its revision, both by key.
func (j *judge) checkWrite(w write, records []ledger.Record, gap bool) {
	clean := true
	match(w.Effects, records, compareKeys, func(c *ledger.Change, r *ledger.Record) {
		switch {
		case r == nil:
			clean = false
			j.notes.damaged(claimPrefix, Finding{Kind: Torn, Key: c.Key, Revision: w.Rev},
				"%s is torn: of its %d changes at revision %d, the one of %q is not in %s", w, len(w.Effects), w.Rev, c.Key, j.ref.name())
		case c == nil:
			clean = false
			j.notes.damaged(claimPrefix, Finding{Kind: Phantom, Key: r.Key, Revision: w.Rev},
				"%q is changed at revision %d, which %s owns; it asked for no such change", r.Key, w.Rev, w)
		default:
			clean = j.checkChange(w, *c, *r) && clean
		}
	})
	if clean && gap {
		j.notes.damaged(claimPrefix, Finding{Kind: Changed, Key: records[0].Key, Revision: w.Rev},
			"the records of revision %d are not numbered from 0 without gaps", w.Rev)
	}
}

func (j *judge) checkChange(w write, c ledger.Change, r ledger.Record) bool {
	f := Finding{Key: c.Key, Revision: w.Rev}
	switch {
	case c.Delete && !r.Delete:
		j.notes.damaged(claimPrefix, f.with(Undeleted), "%s deleted %q at revision %d; %s shows a put there", w, c.Key, w.Rev, j.ref.name())
	case !c.Delete && r.Delete:
		j.notes.damaged(claimPrefix, f.with(Missing), "%s put %q at revision %d; %s shows a delete there", w, c.Key, w.Rev, j.ref.name())
	case c.Digest != r.Digest:
		j.notes.damaged(claimPrefix, f.with(Changed), "%s put %q at revision %d with the value digest %s; %s shows %s",
			w, c.Key, w.Rev, c.Digest, j.ref.name(), r.Digest)
	case !c.Delete && c.Lease != r.Lease:
		j.notes.damaged(claimPrefix, f.with(Changed),
			"%s put %q at revision %d with lease %x; %s shows %x", w, c.Key, w.Rev, c.Lease, j.ref.name(), r.Lease)
	default:
		return true
	}
	return false
}

// hasGap reports whether the records of a revision are not numbered 0, 1, 2 and so on, which means that one was removed.
func hasGap(records []ledger.Record) bool {
	for i, r := range records {
		if r.Sub != int64(i) {
			return true
		}
	}
	return false
}

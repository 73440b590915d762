package verify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// Database is the content of a database file.
type Database struct {
	Revision  int64 // without a bump that the restore has added
	Compacted int64
	History   ledger.Stream[ledger.Record]
	Keys      ledger.Stream[ledger.KeyValue]
	Leases    ledger.Stream[ledger.Lease]
	Auth      ledger.Auth
}

// Span is the range of revisions at which a backup can end.
type Span struct {
	Name     string
	From, To int64
}

// OwnResult is what the user's code has produced, with the data that it is compared with.
type OwnResult struct {
	// Before and After are snapshots of the member that enclose the backup.
	Before, After, Restored Database
	// Ledger has the writes around the backup. It is nil if they were not recorded, or if nothing could apply deltas.
	Ledger ledger.Stream[ledger.Entry]
	// Name is the name of the backup, and Others are the scenario's other backups.
	Name   string
	Others []Span
	// Grew is set if the backup's directory has changed since the backup was taken.
	Grew bool
	// BumpedFirst is set if the restore has added revisions after a bump.
	BumpedFirst bool
	// Took is how long the restore ran. It may have run etcd, in which leases expire.
	Took time.Duration
}

// CompareWithBackup checks that the user's code has kept what the member had throughout the backup, and adds the counts to o. A difference
// is returned as a *ViolationError. Judge later compares the data with the ledger, if there is one.
func (o *OwnCode) CompareWithBackup(r OwnResult) error {
	o.From = r.Before.Revision
	o.To = r.After.Revision
	expiredAt, err := r.possibleExpiries()
	if err != nil {
		return err
	}
	keys, err := r.compareKeys(expiredAt)
	if err != nil {
		return err
	}
	o.Keys = keys.same
	o.Uncompared = keys.later
	if keys.renumbered > keys.same {
		return cmp.Or(o.checkAuth(r), o.checkLeases(r), o.unmatched("its keys have other revisions than in the old cluster"))
	}
	if err := cmp.Or(o.checkRevision(r), o.checkAuth(r), o.checkLeases(r)); err != nil {
		return err
	}
	switch {
	case keys.wrong > 0:
		text := fmt.Sprintf("%s differs from the backup in %s: %s", o.data(), plural(keys.wrong, "key"), keys.first.Text)
		return OwnCodeFailure(keys.first.Kind, text, "Back up and restore every key unchanged.")
	case r.BumpedFirst:
		return o.unmatched("it has writes that follow its revision bump")
	}
	if err := o.checkExpiries(r, expiredAt); err != nil || !r.hasDeltas() {
		return err
	}
	return o.checkTransactions(r)
}

// checkTransactions returns an inconclusive error if deltas have split or merged transactions, which renumbers the later revisions.
func (o *OwnCode) checkTransactions(r OwnResult) error {
	writtenAt, err := uniquePuts(orEmpty(r.Ledger))
	if err != nil {
		return err
	}
	newRevisions, oldRevisions := map[int64]int64{}, map[int64]int64{} // each by the other
	for record, err := range r.Restored.History {
		if err != nil {
			return err
		}
		put := ledger.Change{Key: record.Key, Digest: record.Digest}
		old := writtenAt[put]
		delete(writtenAt, put) // Judge reports a write that was applied twice
		if old <= o.From || record.Delete {
			continue
		}
		if cmp.Or(newRevisions[old], record.Rev) != record.Rev || cmp.Or(oldRevisions[record.Rev], old) != old {
			return o.unmatched("its deltas do not repeat each revision as one transaction")
		}
		newRevisions[old] = record.Rev
		oldRevisions[record.Rev] = old
	}
	return nil
}

// uniquePuts returns the revision at which each key got each value. It is 0 unless exactly one write, which was acknowledged, did that.
func uniquePuts(entries ledger.Stream[ledger.Entry]) (map[ledger.Change]int64, error) {
	revisions := map[ledger.Change]int64{}
	for e, err := range entries {
		if err != nil {
			return nil, err
		}
		for _, c := range e.Changes {
			put := ledger.Change{Key: c.Key, Digest: c.Digest}
			_, isRepeated := revisions[put]
			revisions[put] = 0
			if !isRepeated && e.Outcome == ledger.Acknowledged && e.Owns {
				revisions[put] = e.Revision
			}
		}
	}
	return revisions, nil
}

// unmatched returns the error for data that may be right, but whose revisions do not correspond to the old cluster's.
func (o *OwnCode) unmatched(reason string) error {
	text := fmt.Sprintf("%s cannot be verified, because %s. To test a restore that renumbers the keys, use --runbook", o.data(), reason)
	return ownCodeError(Finding{Kind: NoEvidence, Outcome: Inconclusive, Text: text})
}

// checkRevision checks that the data ends where the backup does. It may end later, unless that is where a different backup ends.
func (o *OwnCode) checkRevision(r OwnResult) error {
	const next = "Check that the backup code saves a new snapshot each time, and that the restore code reads the backup that it is given."
	at := r.Restored.Revision
	i := slices.IndexFunc(r.Others, func(s Span) bool { return s.From <= at && at <= s.To })
	text := fmt.Sprintf("it ends at revision %d, but the backup %s was taken at revision %d", at, r.Name, o.From)
	if i >= 0 {
		text = fmt.Sprintf("it ends at revision %d like the backup %s, but %s was taken at revision %d", at, r.Others[i].Name, r.Name, o.From)
	}
	switch {
	case at < o.From:
		return OwnCodeFailure(Outdated, o.data()+" is stale: "+text, next)
	case at > o.To && i >= 0 && !r.Grew, r.Restored.Compacted < r.Before.Compacted:
		return OwnCodeFailure(Foreign, o.data()+" is that of a different backup: "+text, next)
	}
	return nil
}

func (r OwnResult) hasDeltas() bool { return r.Restored.Revision > r.After.Revision }

// keyComparison is the result of OwnResult.compareKeys.
type keyComparison struct {
	same, later int64
	wrong       int64
	renumbered  int64   // keys with the same value at a different revision
	first       Finding // the first wrong key
}

// compareKeys compares the restored keys with those before the backup. expiredAt is the result of possibleExpiries.
func (r OwnResult) compareKeys(expiredAt map[ledger.Key]int64) (c keyComparison, _ error) {
	before := ledger.NewCursor(r.Before.Keys)
	after := ledger.NewCursor(r.After.Keys)
	restored := ledger.NewCursor(r.Restored.Keys)
	defer before.Stop()
	defer after.Stop()
	defer restored.Stop()
	for before.OK || restored.OK {
		key := before.Head.Key
		if !before.OK || restored.OK && restored.Head.Key < key {
			key = restored.Head.Key
		}
		after.Skip(func(kv ledger.KeyValue) bool { return kv.Key < key })
		want, kept, got := takeKey(before, key), takeKey(after, key), takeKey(restored, key)
		if want != nil && got != nil && want.Digest == got.Digest && want.Create != got.Create {
			c.renumbered++
		}
		existedThroughout := want != nil && kept != nil && want.Create == kept.Create
		mayHaveBeenDeleted := r.hasDeltas() || expiredAt[key] != 0
		switch {
		case got == nil && existedThroughout && !mayHaveBeenDeleted:
			c.addWrong(Missing, fmt.Sprintf("%q is missing", key))
		case got == nil || got.Mod > r.Before.Revision:
			c.later++
		case want == nil:
			c.addWrong(Phantom, fmt.Sprintf("%q is unexpected", key))
		case diffKeyValue(*want, *got) != "":
			c.addWrong(Changed, fmt.Sprintf("%q has %s", key, diffKeyValue(*want, *got)))
		default:
			c.same++
		}
	}
	return c, cmp.Or(before.Err, after.Err, restored.Err)
}

func (c *keyComparison) addWrong(kind Kind, text string) {
	if c.wrong++; c.wrong == 1 {
		c.first = Finding{Kind: kind, Text: text}
	}
}

// checkAuth checks the users and roles, unless they may have changed between the start of the backup and the end of the data.
func (o *OwnCode) checkAuth(r OwnResult) error {
	const next = "Keep the users, the roles and the authentication setting. A snapshot contains them."
	want, got := r.Before.Auth, r.Restored.Auth
	users, roles := countAuthDifferences(want, got)
	switch {
	case users+roles == 0 && want.Enabled == got.Enabled:
		return nil
	case got.Revision > want.Revision && (r.hasDeltas() || got.Revision <= r.After.Auth.Revision):
		o.LaterAuth = true
		return nil
	case users+roles > 0:
		text := fmt.Sprintf("%s has lost or changed %s and %s", o.data(), plural(users, "user"), plural(roles, "role"))
		return OwnCodeFailure(Missing, text, next)
	}
	text := fmt.Sprintf("%s has authentication turned %s, but it was %s", o.data(), onOff(got.Enabled), onOff(want.Enabled))
	return OwnCodeFailure(Unprotected, text, next)
}

// checkLeases checks the leases that existed before and after the backup. Deltas may have revoked a lease, but not left its keys.
func (o *OwnCode) checkLeases(r OwnResult) error {
	after := ledger.NewCursor(r.After.Leases)
	restored := ledger.NewCursor(r.Restored.Leases)
	defer after.Stop()
	defer restored.Stop()
	var lost, keys int
	for want, err := range r.Before.Leases {
		if err != nil {
			return err
		}
		isEarlier := func(l ledger.Lease) bool { return l.ID < want.ID }
		after.Skip(isEarlier)
		restored.Skip(isEarlier)
		isListed := restored.OK && restored.Head.ID == want.ID // without a TTL if only its keys are left
		mayHaveEnded := !after.OK || after.Head.ID != want.ID || r.hasDeltas() || mayHaveExpired(want, r.Took)
		switch {
		case isListed && restored.Head.TTL == want.TTL:
			o.Leases++
		case isListed || !mayHaveEnded:
			lost++
			keys += len(want.Keys)
		}
	}
	if err := cmp.Or(after.Err, restored.Err); err != nil || lost == 0 {
		return err
	}
	text := fmt.Sprintf("%s has lost or changed %s, with %s attached", o.data(), plural(lost, "lease"), plural(keys, "key"))
	return OwnCodeFailure(Missing, text, "Keep each lease with its ID and its TTL. A key whose lease is gone never expires.")
}

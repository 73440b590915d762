package verify

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/compare"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// This file has the rules for what a user's recovery may do besides restoring the data. They follow from evidence.Restoration, and not
// from the entry point. compacted.go adapts the comparison of the keys to a recovery whose writes hide the restored data.

// lacksHistory reports whether the user's recovery has left no history to compare with the ledger, so that the keys must suffice.
func (j *judge) lacksHistory() bool {
	if j.ref == nil {
		return false
	}
	isCompacted := j.restoration.Compacted > 0 && j.ref.compacted >= j.ref.revision
	return isCompacted || j.ref.compactedAfterRestore() || isRenumbered(j.ev)
}

// isUsersRestoreOf reports whether the baseline is a backup that the user has restored and started, and may have used since.
func (j *judge) isUsersRestoreOf(want *baseline) bool {
	return j.restoration.Started && want.isBackup() && j.findings.rules.judgesRecoveriesAlike
}

// isRestoredBehind reports whether the user has started every member with less data than the backup has.
func (j *judge) isRestoredBehind() bool {
	return j.restoration.Started && j.findings.rules.judgesRecoveriesAlike && j.startedBehind() && j.highestRevision() < j.ref.revision
}

// stateKind returns the kind of a member's difference from the backup: the defect if the user has restored it, or else the observation.
func (j *judge) stateKind(want *baseline, defect, observation verdict.Kind) verdict.Kind {
	if j.isUsersRestoreOf(want) {
		return defect
	}
	return observation
}

// hasFinalKeys reports whether checkFinalKeys accounts for the keys that have changed since the restore.
func (j *judge) hasFinalKeys() bool { return j.restoration.FinalKeys != nil }

// checkFinalKeys checks that the recovery has left the restored keys with their values. A key with a lease may be gone, because it belongs
// to a session that has ended. So may a key that the user's scripts have written to the old cluster.
func (j *judge) checkFinalKeys() error {
	if !j.hasFinalKeys() || j.ref == nil || !j.ref.complete {
		return nil
	}
	isRestored := j.findings.failures[verdict.CheckPrefix]+j.findings.failures[verdict.CheckMembers] == 0
	final := ledger.NewCursor(ledger.InOrder(j.restoration.FinalKeys, ledger.ByKey, "final keys"))
	later := ledger.NewCursor(j.index.lostChanges.Sorted())
	defer final.Stop()
	defer later.Stop()
	j.releasedLeases = map[int64]bool{}
	for want, err := range j.restoredKeys() {
		if err != nil {
			return err
		}
		final.Skip(func(kv ledger.KeyValue) bool { return kv.Key < want.Key })
		got := ledger.TakeKey(final, want.Key)
		f := verdict.Finding{Kind: verdict.AlteredKeys, Key: want.Key, Revision: want.Mod, Do: keepRestoredKeys}
		switch {
		case want.Lease != 0:
			if got == nil || got.Lease != want.Lease {
				j.releasedLeases[want.Lease] = true
			}
		case got != nil && got.Digest == want.Digest:
		case !isRestored: // the difference follows from an earlier finding
		case j.isOthersKey(want.Key), j.isRecoveredChange(takeChanges(later, want.Key), got):
		case got == nil:
			j.findings.fail(noClaim, f, "the recovery deleted the restored key %q", want.Key)
		default:
			j.findings.fail(noClaim, f, "the recovery changed the value of the restored key %q", want.Key)
		}
	}
	return cmp.Or(final.Err, later.Err)
}

// keepRestoredKeys is the next step for a verdict.AlteredKeys.
const keepRestoredKeys = "Remove the step that deletes or overwrites restored keys. A smoke test needs a key of its own."

// explainAlteredKeys explains a recovery that has restored the data, and has then changed it.
func (j *judge) explainAlteredKeys(v verdict.Verdict) *verdict.Explanation {
	f, found := failureOf(v, verdict.AlteredKeys)
	if !found {
		return nil
	}
	keys := human.Plural(j.findings.countOf(noClaim, verdict.AlteredKeys), "restored key")
	return &verdict.Explanation{
		Condition:    verdict.ConditionChanged,
		Text:         fmt.Sprintf("the recovery deleted or overwrote %s, starting with %q", keys, f.Key),
		Next:         f.Do,
		Loss:         j.olderLoss("missing or changed"),
		Consequences: []verdict.Kind{verdict.AlteredKeys},
	}
}

// hidesKeys reports whether the reference is a member on which later writes may hide restored keys, which only the ledger then has.
func (r *reference) hidesKeys() bool { return r.member != "" && r.compactedAfterRestore() }

// restoredKeys returns the keys that the recovery has restored.
func (j *judge) restoredKeys() ledger.Stream[ledger.KeyValue] {
	if !j.ref.hidesKeys() {
		return j.ref.keyspace
	}
	return func(yield func(ledger.KeyValue, error) bool) {
		changes := ledger.NewCursor(j.index.compactedChanges.Sorted())
		defer changes.Stop()
		for changes.OK {
			key := changes.Head.Key
			put := replayCompacted(changes, key, nil).last
			if put == nil || put.Change.Delete {
				continue
			}
			if !yield(ledger.KeyValue{Key: key, Digest: put.Change.Digest, Mod: put.Rev, Lease: put.Change.Lease}, nil) {
				return
			}
		}
		if changes.Err != nil {
			yield(ledger.KeyValue{}, changes.Err)
		}
	}
}

// isRecoveredChange reports whether a key's final state, which is nil if it is absent, results from one of the workload's changes beyond
// the reference. The recovery has then found more data than the reference has, for example in a WAL.
func (j *judge) isRecoveredChange(changes []compare.KeyChange, got *ledger.KeyValue) bool {
	end := j.ev.Canary.Revision - 1 // no later revision can be the old cluster's
	if j.restoration.BumpedTo > 0 {
		end = j.restoration.BumpedFrom
	}
	return slices.ContainsFunc(changes, func(c compare.KeyChange) bool {
		if got != nil {
			return c.Change.Digest == got.Digest
		}
		mayBeRecovered := end > j.ref.revision || c.Unknown && j.ref.hidesKeys()
		return mayBeRecovered && c.Rev <= end && (c.Change.Delete || c.Change.Lease != 0)
	})
}

package verify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// This file recognizes the leases that expire while the user's restore runs etcd on a backup.

// possibleExpiries returns the keys whose lease is shorter than the restore and that the restored history deletes after the start of the
// backup, each with the revision of its first deletion.
func (r OwnResult) possibleExpiries() (map[ledger.Key]int64, error) {
	isShortLived := map[ledger.Key]bool{}
	for _, snapshot := range []Database{r.Before, r.After} {
		for lease, err := range snapshot.Leases {
			if err != nil {
				return nil, err
			}
			for _, key := range lease.Keys {
				if mayHaveExpired(lease, r.Took) {
					isShortLived[key] = true
				}
			}
		}
	}
	expiredAt := map[ledger.Key]int64{}
	if len(isShortLived) == 0 {
		return expiredAt, nil
	}
	for record, err := range r.Restored.History {
		if err != nil {
			return nil, err
		}
		if record.Delete && record.Rev > r.Before.Revision && isShortLived[record.Key] {
			expiredAt[record.Key] = record.Rev
			delete(isShortLived, record.Key)
		}
	}
	return expiredAt, nil
}

// checkExpiries returns an inconclusive error if the old cluster has also reached the revision of one of the possibleExpiries. The expiry
// may then have displaced a write, which the ledger cannot rule out, because it lacks the revisions of revocations and of unknown writes.
func (o *OwnCode) checkExpiries(r OwnResult, expiredAt map[ledger.Key]int64) error {
	if len(expiredAt) == 0 {
		return nil
	}
	first := slices.MinFunc(slices.Sorted(maps.Keys(expiredAt)), func(a, b ledger.Key) int { return cmp.Compare(expiredAt[a], expiredAt[b]) })
	for e, err := range orEmpty(r.Ledger) {
		if err != nil {
			return err
		}
		if e.Revision >= expiredAt[first] {
			text := fmt.Sprintf("%s cannot be verified, because the lease of %q may have expired during the restore, "+
				"which would renumber the revisions from %d on", o.data(), first, expiredAt[first])
			const next = "Call UseBackup and UseRestore before StartWorkload. If you set Spec.LeaseTTL, make it longer than the restore."
			return ownCodeError(Finding{Kind: NoEvidence, Outcome: Inconclusive, Text: text, Do: next})
		}
	}
	return nil
}

package verify

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// compactedKey summarizes a key's changes at or below the compaction point, for which the ledger is the only record.
type compactedKey struct {
	last         *keyChange // the last acknowledged change
	atMod        *keyChange // the acknowledged change at the key's mod revision in the keyspace
	maybePut     bool       // an unknown write may have put the value that is in the keyspace
	maybeDeleted bool       // an unknown write may have deleted the key, or attached it to a lease that may have expired
	uncertain    bool       // an unknown write or an expired lease may have changed the fields below
	exists       bool       // the key existed at the compaction point, with the following create revision and version
	create       int64
	version      int64
}

// apply applies an acknowledged change.
func (k *compactedKey) apply(c keyChange) {
	switch {
	case c.Version > 0:
		k.exists = true
		k.create = c.Create
		k.version = c.Version
	case c.Change.Delete:
		k.exists = false
		k.create = 0
		k.version = 0
	case k.exists:
		k.version++
	default:
		k.exists = true
		k.create = c.Rev
		k.version = 1
	}
	if c.Change.Lease != 0 {
		k.uncertain = true
	}
}

// replayCompacted consumes and summarizes a key's compacted changes. found is the key in the keyspace, or nil if it is absent.
func replayCompacted(compactedChanges *ledger.Cursor[keyChange], key ledger.Key, found *ledger.KeyValue) compactedKey {
	var k compactedKey
	compactedChanges.Skip(func(c keyChange) bool { return c.Key < key })
	for compactedChanges.OK && compactedChanges.Head.Key == key {
		c := compactedChanges.Take()
		if c.Unknown {
			k.uncertain = true
			if c.Change.Delete || c.Change.Lease != 0 {
				k.maybeDeleted = true
			}
			if found != nil && !c.Change.Delete && c.Rev < found.Mod && c.Change.Digest == found.Digest && c.Change.Lease == found.Lease {
				k.maybePut = true
			}
			continue
		}
		k.last = &c
		k.apply(c)
		if found != nil && c.Rev == found.Mod {
			k.atMod = &c
		}
	}
	return k
}

// checkCompactedKey compares a key that has no record above the compaction point with the ledger's writes at or below that point.
func (j *judge) checkCompactedKey(key ledger.Key, found *ledger.KeyValue, k compactedKey) {
	if j.bySource() && (found == nil || found.Mod <= j.ref.compacted) {
		return // there is no ledger to compare it with
	}
	if found == nil {
		j.checkAbsentKey(key, k)
		return
	}
	f := Finding{Key: key, Revision: found.Mod}
	switch {
	case j.ref.shared && j.ref.renumbered:
		j.checkRenumbered(key, *found, k)
	case found.Mod > j.ref.compacted && j.ref.shared && k.maybePut: // written by a workload request that reached the restored cluster
	case found.Mod > j.ref.compacted:
		j.findings.fail(claimPrefix, f.with(Phantom), "%q is in the keyspace of %s with mod revision %d, but its history has no such put",
			key, j.ref.name(), found.Mod)
	case k.last != nil && k.last.Rev >= found.Mod && k.last.Change.Delete:
		f.Revision = k.last.Rev
		j.findings.fail(claimPrefix, f.with(Undeleted), "%q was deleted at revision %d, but is still in the keyspace of %s",
			key, k.last.Rev, j.ref.name())
	case k.last != nil && k.last.Rev > found.Mod:
		f.Revision = k.last.Rev
		j.findings.fail(claimPrefix, f.with(Changed), "%q was last put at revision %d, but the keyspace of %s has the value from revision %d",
			key, k.last.Rev, j.ref.name(), found.Mod)
	case k.atMod != nil:
		if k.atMod.Change.Digest != found.Digest || k.atMod.Change.Lease != found.Lease {
			j.findings.fail(claimPrefix, f.with(Changed),
				"%q was put at revision %d with value digest %s and lease %x, but the keyspace of %s has digest %s and lease %x",
				key, found.Mod, k.atMod.Change.Digest, k.atMod.Change.Lease, j.ref.name(), found.Digest, found.Lease)
		}
		if !k.uncertain && (k.create != found.Create || k.version != found.Version) {
			j.findings.fail(claimPrefix, f.with(Changed),
				"%q in the keyspace of %s has create revision %d and version %d, but the acknowledged writes imply %d and %d",
				key, j.ref.name(), found.Create, found.Version, k.create, k.version)
		}
	case !k.maybePut:
		j.findings.fail(claimPrefix, f.with(Phantom),
			"%q is in the keyspace of %s with mod revision %d, but no write in the ledger explains it",
			key, j.ref.name(), found.Mod)
	}
}

// checkAbsentKey checks a compacted key that is not in the keyspace. An unknown delete or an expired lease may have removed it.
func (j *judge) checkAbsentKey(key ledger.Key, k compactedKey) {
	switch {
	case k.last == nil || k.last.Change.Delete || k.maybeDeleted:
	case k.last.Change.Lease != 0:
		j.vanished.Add(vanished{Lease: k.last.Change.Lease, Key: key, Rev: k.last.Rev})
	case j.ref.compactedSince():
		j.unsure++
	default:
		j.findings.fail(claimPrefix, Finding{Kind: Missing, Key: key, Revision: k.last.Rev},
			"%q was put at revision %d and never deleted, but is missing from the keyspace of %s", key, k.last.Rev, j.ref.name())
	}
}

// keyValueOf returns the key-value pair that a put record creates.
func keyValueOf(r ledger.Record) ledger.KeyValue {
	return ledger.KeyValue{Key: r.Key, Digest: r.Digest, Create: r.Create, Mod: r.Rev, Version: r.Version, Lease: r.Lease}
}

// diffKeyValue describes the first difference between two states of one key. It returns "" if they are equal.
func diffKeyValue(want, got ledger.KeyValue) string {
	switch {
	case want.Digest != got.Digest:
		return fmt.Sprintf("value digest %s instead of %s", got.Digest, want.Digest)
	case want.Mod != got.Mod:
		return fmt.Sprintf("mod revision %d instead of %d", got.Mod, want.Mod)
	case want.Create != got.Create:
		return fmt.Sprintf("create revision %d instead of %d", got.Create, want.Create)
	case want.Version != got.Version:
		return fmt.Sprintf("version %d instead of %d", got.Version, want.Version)
	case want.Lease != got.Lease:
		return fmt.Sprintf("lease %x instead of %x", got.Lease, want.Lease)
	default:
		return ""
	}
}

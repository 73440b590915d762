package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// lease is what the ledger says of a lease.
type lease struct {
	granted time.Time // before that it did not exist
	seconds int64
	revoked bool // perhaps
}

// leaseEnd returns the lease that ended at this revision, or 0 if something else may have deleted the keys. A lease takes all of its keys
// with it, and no other (server/lease/lessor.go, Revoke).
func (j *judge) leaseEnd(steps []step, changes []ledger.Record, told []ledger.WatchEvent) (id int64) {
	if slices.ContainsFunc(changes, func(c ledger.Record) bool { return !c.Delete || !isShared(c.Key) || j.history(c.Key).vague }) ||
		j.deletedWithoutAnswer(changes) {
		return 0
	}
	revoked := false
	for _, s := range steps {
		if s.Entry.Op == ledger.OpRevoke && j.touches(s.Entry.Lease, changes) {
			id, revoked = s.Entry.Lease, true
		}
	}
	for _, c := range changes {
		id = cmp.Or(id, j.keys[c.Key].now().Lease)
	}
	known := j.leases[id]
	if known == nil {
		return 0
	}
	for _, c := range changes {
		if h := j.keys[c.Key]; h.had(id) {
			j.found.add(verify.Violation{Kind: verify.LeaseKept, Revision: j.at},
				"%q was deleted at revision %d with lease %016x, although revision %d had put it without that lease", c.Key, j.at, id, h.now().Mod)
		}
	}
	received := slices.MinFunc(told, func(a, b ledger.WatchEvent) int { return cmp.Compare(a.Received, b.Received) }).Received
	early := known.granted.Add(time.Duration(known.seconds) * time.Second).Sub(time.Unix(0, received))
	if early > 0 && !revoked && !known.revoked {
		j.found.add(verify.Violation{Kind: verify.LeaseEarly, Revision: j.at},
			"lease %016x ended at revision %d, %s before its time: it was granted for %d s", id, j.at, early.Round(time.Second), known.seconds)
	}
	return id
}

// touches tells whether the end of the lease may have deleted these keys: one of them is attached to it, or to no lease and was attached to
// it before. A key with another lease went with that one. Several revocations can answer with one revision, if only one deleted anything.
func (j *judge) touches(id int64, changes []ledger.Record) bool {
	return slices.ContainsFunc(changes, func(c ledger.Record) bool {
		h := j.keys[c.Key]
		return h.now().Lease == id || h.now().Lease == 0 && h.had(id)
	})
}

// deletedWithoutAnswer tells whether a write without an answer may explain the deletes. Nobody knows which one it was, so each can
// explain several.
func (j *judge) deletedWithoutAnswer(changes []ledger.Record) bool {
	return slices.ContainsFunc(j.deletes, func(e ledger.Entry) bool {
		return !slices.ContainsFunc(changes, func(c ledger.Record) bool {
			return !slices.ContainsFunc(e.Changes, func(asked ledger.Change) bool { return asked.Key == c.Key })
		})
	})
}

// noteRevocation notes that a lease has ended, or may have. Its keys must be gone.
func (j *judge) noteRevocation(s step) {
	id := s.Entry.Lease
	if s.Entry.Outcome != ledger.Acknowledged {
		if j.leases[id] != nil {
			j.leases[id].revoked = true
		}
		return
	}
	delete(j.leases, id)
	if keys, sure := j.attached(id); sure && s.At == j.at {
		for _, key := range keys {
			j.suspect(key, fmt.Sprintf("the end of lease %016x", id), ledger.Watch{})
		}
	}
}

// left is a key that should have been deleted with others, and no watch was told so. The next read shows whether it is there.
type left struct {
	revision int64
	by       string
	pair     ledger.KeyValue
	watch    ledger.Watch // that should have been told; the zero value for none
}

// expect compares the keys that must be deleted together with those of which the watches were told, and returns the changes that are sure.
func (j *judge) expect(keys []ledger.Key, changes []ledger.Record, told []ledger.WatchEvent, by string) []ledger.Record {
	if len(told) == 0 {
		return changes
	}
	at := slices.IndexFunc(j.active, complete)
	if at < 0 {
		return changes
	}
	for _, key := range keys {
		if !slices.ContainsFunc(told, func(t ledger.WatchEvent) bool { return t.Record.Key == key }) {
			j.suspect(key, by, j.active[at])
			changes = slices.DeleteFunc(changes, func(c ledger.Record) bool { return c.Key == key })
		}
	}
	return changes
}

func (j *judge) suspect(key ledger.Key, by string, watch ledger.Watch) {
	h := j.history(key)
	if !h.vague {
		j.left[key] = left{revision: j.at, by: by, pair: h.now(), watch: watch}
		h.vague = true
	}
}

// settle decides about suspected keys by a read that shows them.
func (j *judge) settle(r ledger.Read) {
	if r.CountOnly || r.More || r.Bounded() {
		return
	}
	for key, l := range j.left {
		h := j.keys[key]
		if !h.vague || !r.Covers(key) { // it was put again
			continue
		}
		at := slices.IndexFunc(r.Pairs, func(p ledger.KeyValue) bool { return p.Key == key })
		if at >= 0 {
			j.found.add(verify.Violation{Kind: verify.KeysLeft, Member: r.Member, Revision: l.revision},
				"%s at revision %d has left %q: %s returned it at revision %d", l.by, l.revision, key, r.Member, r.At)
			h.add(l.revision, l.pair, "")
		} else {
			j.gap(l.watch, ledger.Record{Rev: l.revision, Key: key, Delete: true})
			h.add(l.revision, ledger.KeyValue{}, "")
		}
		delete(j.left, key)
	}
}

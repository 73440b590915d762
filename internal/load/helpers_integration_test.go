//go:build integration

package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

func TestMain(m *testing.M) { loadtest.Main(m) }

// memberData is the result of ReadBack, together with the records and keys that it read.
type memberData struct {
	collect.Readback
	records []ledger.Record
	keys    []ledger.KeyValue
}

// readBack writes a marker key and then reads the member's history and keyspace.
func readBack(ctx context.Context, client *clientv3.Client, revision, compacted int64) (memberData, error) {
	var v memberData
	if _, err := client.Put(ctx, "later", ""); err != nil {
		return v, err
	}
	var err error
	v.Readback, err = collect.ReadBack(ctx, client, collect.ReadSpec{
		Revision:  revision,
		Compacted: compacted,
		DigestKey: digestKey(),
		MarkerKey: "later",
		History: func(r ledger.Record) error {
			v.records = append(v.records, r)
			return nil
		},
		Keyspace: func(kv ledger.KeyValue) error {
			v.keys = append(v.keys, kv)
			return nil
		},
	})
	return v, err
}

func digestKey() []byte { return []byte("a test's key") }

// checkHistory checks that each revision is owned by at most one acknowledged entry, whose changes match the records of that revision. It
// returns the revisions that no entry owns.
func checkHistory(t *testing.T, records []ledger.Record, entries []ledger.Entry) (unowned []int64) {
	t.Helper()
	owners := make(map[int64]ledger.Entry)
	for _, e := range entries {
		if !e.Owns {
			continue
		}
		if e.Outcome != ledger.Acknowledged {
			t.Errorf("entry w%d s%d owns revision %d, but its outcome is %s", e.Worker, e.Seq, e.Revision, e.Outcome)
		}
		if other, taken := owners[e.Revision]; taken {
			t.Errorf("revision %d is owned by w%d s%d and by w%d s%d", e.Revision, other.Worker, other.Seq, e.Worker, e.Seq)
		}
		owners[e.Revision] = e
	}
	for rev, group := range byRevision(records) {
		owner, owned := owners[rev]
		delete(owners, rev)
		if !owned {
			unowned = append(unowned, rev)
			continue
		}
		if err := sameChanges(group, owner.Changes); err != nil {
			t.Errorf("revision %d of w%d s%d: %v", rev, owner.Worker, owner.Seq, err)
		}
	}
	for rev, e := range owners {
		t.Errorf("w%d s%d owns revision %d, which is not in the history", e.Worker, e.Seq, rev)
	}
	slices.Sort(unowned)
	return unowned
}

func byRevision(records []ledger.Record) map[int64][]ledger.Record {
	groups := make(map[int64][]ledger.Record)
	for _, r := range records {
		groups[r.Rev] = append(groups[r.Rev], r)
	}
	return groups
}

// sameChanges returns an error unless the records of one revision match the changes in order. Void changes leave no record.
func sameChanges(records []ledger.Record, changes []ledger.Change) error {
	changes = slices.DeleteFunc(slices.Clone(changes), func(c ledger.Change) bool { return c.Void })
	if len(records) != len(changes) {
		return fmt.Errorf("got %d records, want %d", len(records), len(changes))
	}
	var errs []error
	for i, r := range records {
		c := changes[i]
		if r.Sub != int64(i) || r.Key != c.Key || r.Delete != c.Delete || r.Digest != c.Digest || r.Lease != c.Lease {
			errs = append(errs, fmt.Errorf("record %+v does not match change %+v", r, c))
		}
		if !r.Delete && r.Mod != r.Rev {
			errs = append(errs, fmt.Errorf("record %+v has a mod revision that differs from its revision", r))
		}
	}
	return errors.Join(errs...)
}

// failingLedger is a Ledger whose Append always fails.
type failingLedger struct {
	err   error
	ended bool
}

func (b *failingLedger) Append(ledger.Entry) error { return b.err }

func (b *failingLedger) Flush() error { return nil }

func (b *failingLedger) End() error {
	b.ended = true
	return nil
}

// count tallies the entries by outcome.
func count(entries []ledger.Entry) Tally {
	var t Tally
	for _, e := range entries {
		switch e.Outcome {
		case ledger.Acknowledged:
			t.Acknowledged++
		case ledger.Refused:
			t.Refused++
		case ledger.Unknown:
			t.Unknown++
		}
	}
	return t
}

package worker

import (
	"bytes"
	"errors"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
)

const (
	// latestCompared is how many of each database's records before the lower restore point are looked up in the other one. Histories that
	// have diverged differ in their latest records.
	latestCompared = 100
	// maxSearched limits the other searches of a comparison.
	maxSearched = 5000
)

// Relation is offline.Relation.
type Relation struct {
	Shared    bool
	Differs   bool
	Skipped   bool
	Contained bool
}

// recordStore is the "key" bucket of a database, with the revisions that determine which records it must have.
type recordStore struct {
	*bolt.Bucket
	tx       *bolt.Tx
	revision int64 // the restore point
	// A compaction may have removed records up to compacted. It has removed all superseded records up to finished.
	compacted int64
	finished  int64
}

func openRecordStore(tx *bolt.Tx) (recordStore, error) {
	finished, scheduled, err := compactions(tx)
	s := recordStore{Bucket: tx.Bucket(schema.Key.Name()), tx: tx, compacted: max(finished, scheduled), finished: finished}
	s.revision = s.compacted
	if last, _ := s.Cursor().Last(); last != nil {
		s.revision = max(s.revision, mvcc.BytesToRev(last).Main)
	}
	return s, err
}

// relate compares a bounded number of the records of two databases. Either may be an outline (see dbpages.Record.Outline).
func relate(paths [2]string) (r Relation, err error) {
	err = viewDatabase(paths[0], func(first *bolt.Tx) error {
		return viewDatabase(paths[1], func(second *bolt.Tx) error {
			low, lowErr := openRecordStore(first)
			high, highErr := openRecordStore(second)
			if low.revision > high.revision {
				low, high = high, low
			}
			r.compareLatest(low, high)
			r.compareLatest(high, low)
			r.Shared = r.Shared || low.sharesOldRecord(high) || high.sharesOldRecord(low)
			r.Skipped = wasSkippedByBump(low.tx, high.tx) || high.hasUndoneEndOf(low)
			last, value := low.Cursor().Last()
			hasLast := last == nil && low.revision <= 1 || len(value) > 0 && dbpages.SameRecord(value, high.Get(last))
			r.Contained = hasLast && !r.Differs && !r.Skipped
			return errors.Join(lowErr, highErr)
		})
	})
	return r, err
}

// compareLatest looks up the latest records of s that are not beyond the other store's restore point.
func (r *Relation) compareLatest(s, other recordStore) {
	records := s.Cursor()
	latest := records.Prev
	if beyond, _ := records.Seek(mvcc.RevToBytes(mvcc.Revision{Main: other.revision + 1}, mvcc.NewRevBytes())); beyond == nil {
		latest = records.Last
	}
	key, value := latest()
	for seen := 0; key != nil && seen < latestCompared; seen++ {
		switch found := other.Get(key); {
		case len(value) == 0: // a bump's placeholder
		case dbpages.SameRecord(value, found):
			r.Shared = true
		case len(found) > 0 || mvcc.BytesToRev(key).Main > other.compacted:
			r.Differs = true
		case s.finished >= other.compacted && !mvcc.IsTombstone(key): // a put that survives a compaction survives every earlier one
			r.Differs = true
		}
		key, value = records.Prev()
	}
}

// sharesOldRecord reports whether the other store has one of the oldest records of s, which are those that a restore keeps.
func (s recordStore) sharesOldRecord(other recordStore) bool {
	records := s.Cursor()
	key, value := records.First()
	for seen := 0; key != nil && seen < maxSearched && mvcc.BytesToRev(key).Main <= other.revision; seen++ {
		if len(value) > 0 && dbpages.SameRecord(value, other.Get(key)) {
			return true
		}
		key, value = records.Next()
	}
	return false
}

// hasUndoneEndOf reports whether s was restored with a bump, and lacks the effect of the older store's last writes. Unlike
// wasSkippedByBump, it does not need to know the bump's size.
func (s recordStore) hasUndoneEndOf(older recordStore) bool {
	records := older.Cursor()
	key, value := records.Last()
	bump, placeholder := s.Cursor().Seek(key)
	if key == nil || bump == nil || len(placeholder) > 0 || bytes.Equal(bump, key) {
		return false
	}
	hasAllRestoredKeys := s.compacted <= mvcc.BytesToRev(bump).Main
	changedLater := map[string]bool{}
	isAtEnd := true
	for seen := 0; key != nil && seen < maxSearched; seen++ {
		record, err := decodeRecord(key, value)
		if err != nil {
			return false
		}
		isKept := len(s.Get(key)) > 0
		isAtEnd = isAtEnd && !isKept
		wasSuperseded := changedLater[string(record.kv.Key)]
		isLastingKey := len(value) > 0 && !wasSuperseded && !record.tombstone && record.kv.Lease == 0
		if isKept && wasSuperseded || isAtEnd && isLastingKey && hasAllRestoredKeys {
			return true
		}
		if isAtEnd {
			changedLater[string(record.kv.Key)] = true
		}
		key, value = records.Prev()
	}
	return false
}

package worker

import (
	"bytes"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/sys/exitcause"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The last records of a database that a peek reads: the members of Kubernetes renew a Lease every ten seconds, so that some of these are
// heartbeats, and of so many records some are in a later backup, too, although it was compacted.
const (
	recentRecords = 500
	sharedRecords = 20_000
)

// SameOrigin is how many equal records only one cluster can have made: two clusters may begin with the same few writes.
const SameOrigin = 10

// PeekTask asks for the little that tells which of many databases is the newest. They are read in place, a few pages of each.
type PeekTask struct {
	Paths []string `json:"paths,omitempty"`
	// Older and Newer, if set, are compared, see offline.Forked.
	Older string `json:"older,omitempty"`
	Newer string `json:"newer,omitempty"`
	// Keys asks only how many keys of the older one the newer one lacks, and for the number of keys in each of Paths.
	Keys bool `json:"keys,omitempty"`
}

// peek returns a source for each path, with restore point 0 if the database is unreadable. It fails only if the machine runs out of a
// resource, because the caller would otherwise pass over a valid backup.
func peek(task PeekTask) (resp Response, err error) {
	for _, path := range task.Paths {
		source := recovery.Source{Path: path}
		read := peekAt
		if task.Keys {
			read = describe
		}
		err := viewDatabase(path, func(tx *bolt.Tx) error { return read(tx, &source) })
		if exitcause.Exhausted(err) {
			return Response{}, err
		}
		if err != nil {
			source.RestorePoint = 0
		}
		resp.Peeked = append(resp.Peeked, source)
	}
	if task.Older != "" {
		err = viewDatabase(task.Older, func(older *bolt.Tx) error {
			return viewDatabase(task.Newer, func(newer *bolt.Tx) (err error) {
				if task.Keys {
					resp.MissingKeys, err = missingKeys(older, newer)
					return err
				}
				resp.Forked = isForked(older, newer)
				return nil
			})
		})
	}
	if exitcause.Exhausted(err) {
		return Response{}, err
	}
	return resp, nil // an unreadable database proves nothing
}

func peekAt(tx *bolt.Tx, source *recovery.Source) error {
	compacted, err := compactionPoint(tx)
	if err != nil {
		return err
	}
	state, err := stateOf(tx)
	if err != nil {
		return err
	}
	source.Members, source.RestorePoint = state.Members, max(compacted, 1)
	source.RaftIndex = number(tx.Bucket(schema.Meta.Name()).Get(schema.MetaConsistentIndexKeyName))
	records := tx.Bucket(schema.Key.Name()).Cursor() // panics without this bucket, see survive
	now, found := time.Now(), heartbeats{}
	for key, value := records.Last(); key != nil && source.Records < recentRecords; key, value = records.Prev() {
		record, err := decodeRecord(key, value)
		if err != nil {
			return err
		}
		source.Records++
		if len(value) == 0 {
			source.BumpedTo = max(source.BumpedTo, record.rev.Main)
		}
		source.RestorePoint = max(source.RestorePoint, record.rev.Main)
		found.take(record.kv.Key, record.kv.Value, now)
	}
	source.Heartbeat = found.agreed()
	return nil
}

// isForked tells whether one of the last records of the older database is another one in the newer one. A compaction removes records, so
// that the last ones may be missing. Two clusters may have written the same last record by chance.
func isForked(older, newer *bolt.Tx) bool {
	if isSkipped(older, newer) {
		return true
	}
	records, others := older.Bucket(schema.Key.Name()).Cursor(), newer.Bucket(schema.Key.Name())
	compacted, err := compactionPoint(newer)
	if err != nil {
		return false
	}
	key, value := records.Last()
	for seen, same := 0, 0; key != nil && seen < sharedRecords && same < recentRecords; seen++ {
		other := others.Get(key)
		switch {
		case other != nil && bytes.Equal(value, other):
			same++
		case other != nil || mvcc.BytesToRev(key).Main > compacted:
			return true
		}
		key, value = records.Prev()
	}
	return false
}

// Package outline reduces a database to what is needed to compare it with others, so that an extracted backup can be removed before the
// next one is extracted.
//
// An outline is a database with only the buckets "meta" and "key", whose records are replaced by digests. It takes about 80 bytes per
// record. offline.Relate and dbpages.CountUnleasedKeys give the same results for it as for the original.
package outline

import (
	"errors"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
)

// batchSize is the number of records in one transaction, which bbolt keeps in memory.
const batchSize = 50_000

// Write creates the outline of a database, which may be corrupt. bbolt opens only the new file.
func Write(path, database string) (err error) {
	file, err := dbpages.Open(database)
	if err != nil {
		return err
	}
	defer file.Close()
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoGrowSync: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return dbpages.Guard(func() error {
		current := file.Current()
		if current == nil {
			return errors.New("its list of buckets cannot be read")
		}
		settings, _ := current.Bucket("meta") // Current has read it
		if err := put(db, "meta", settings); err != nil {
			return err
		}
		var batch []dbpages.Pair
		for r := range current.Records() {
			if batch = append(batch, dbpages.Pair{Key: r.Stored.Key, Value: r.Outline()}); len(batch) == batchSize {
				if err := put(db, "key", batch); err != nil {
					return err
				}
				batch = batch[:0]
			}
		}
		return put(db, "key", batch)
	})
}

// put appends sorted pairs to a bucket.
func put(db *bolt.DB, name string, pairs []dbpages.Pair) error {
	return db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists([]byte(name))
		if err != nil {
			return err
		}
		bucket.FillPercent = 1
		for _, pair := range pairs {
			if err := bucket.Put(pair.Key, pair.Value); err != nil {
				return err
			}
		}
		return nil
	})
}

package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/dustin/go-humanize/english"
	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// testimony is the comparison of a replay with a witness, which is a database whose index the replay has passed.
type testimony struct {
	witness *base
	// revision, rejections and disputed are the replay's at the witness's index.
	revision   int64
	rejections uint64
	disputed   int
	isCompared bool
	// difference is empty if they agree.
	difference string
}

// witnessesFor returns the databases that a replay from a base can pass, in the order in which it does. A copy of the base proves nothing.
func witnessesFor(b *base, databases []*base) []*base {
	witnesses := slices.DeleteFunc(slices.Clone(databases), func(w *base) bool {
		return w.position.Index == 0 || w.position.Index < b.position.Index || b.isCopyOf(w)
	})
	slices.SortStableFunc(witnesses, func(a, b *base) int { return cmp.Compare(a.position.Index, b.position.Index) })
	return witnesses
}

// compare compares the witness with the replay's database, which must not have been compacted beyond the witness's revision.
func (t *testimony) compare(ctx context.Context, database string) error {
	t.isCompared = true
	want := t.witness.source.RestorePoint
	// etcd 3.4 stores no index for a request that creates no revision, which makes no difference here.
	mayLackLastWrite := etcdversion.MayLackLastWrite(t.witness.cluster.version)
	if t.revision != want && (!mayLackLastWrite || t.revision != want+1) {
		t.difference = fmt.Sprintf("at index %d, it has revision %d, but the replay has revision %d", t.witness.position.Index, want, t.revision)
		return nil
	}
	seeds := [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	theirs, theirErr := liveKeys(ctx, t.witness.source.Path, want, seeds)
	ours, ourErr := liveKeys(ctx, database, want, seeds)
	if err := errors.Join(theirErr, ourErr); err != nil {
		return err
	}
	different := 0
	for key, hash := range ours {
		if theirs[key] != hash {
			different++
		}
		delete(theirs, key)
	}
	if different += len(theirs); different > 0 {
		t.difference = fmt.Sprintf("at revision %d, %s", want, english.Plural(different, "key differs", "keys differ"))
	}
	return nil
}

// liveKeys returns a hash of the record of each key that exists at a revision, by a hash of the key.
func liveKeys(ctx context.Context, database string, revision int64, seeds [2]maphash.Seed) (map[[2]uint64]uint64, error) {
	live := map[[2]uint64]uint64{}
	return live, useDatabase(database, false, func(tx *bolt.Tx) error {
		records := tx.Bucket([]byte("key")).Cursor()
		for key, value := records.First(); key != nil && revisionOf(key) <= revision && ctx.Err() == nil; key, value = records.Next() {
			name := protofield.First(value, 1).Bytes // mvccpb.KeyValue.key
			id := [2]uint64{maphash.Bytes(seeds[0], name), maphash.Bytes(seeds[1], name)}
			if len(key) > revisionBytes {
				delete(live, id)
			} else if len(value) > 0 { // an empty record marks a bump
				live[id] = maphash.Bytes(seeds[0], value)
			}
		}
		return context.Cause(ctx)
	})
}

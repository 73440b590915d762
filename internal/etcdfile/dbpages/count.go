package dbpages

import (
	"errors"
	"hash/maphash"
	"iter"
	"slices"
)

// CountUnleasedKeys counts the keys without a lease that can be read from a database, which may be corrupt. It needs no disk space.
func CountUnleasedKeys(path string) (int64, error) {
	file, err := Open(path)
	if errors.Is(err, ErrNoPages) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer file.Close()
	seed := maphash.MakeSeed()
	keys := map[uint64]struct{}{} // hashes take less memory than keys
	err = Guard(func() error {
		current := file.Current()
		if current == nil {
			return nil
		}
		for r := range current.Records() {
			if key := maphash.Bytes(seed, r.Key); r.IsPut() && r.Lease == 0 {
				keys[key] = struct{}{}
			} else {
				delete(keys, key)
			}
		}
		return nil
	})
	return int64(len(keys)), err
}

// Records returns the records of the bucket "key" in order, except for those that are corrupt.
func (d *Directory) Records() iter.Seq[Record] {
	if d.KeyRoot == 0 {
		records, _ := d.InlineRecords()
		return slices.Values(records)
	}
	return func(yield func(Record) bool) {
		for span := range d.File.Tree(d.KeyRoot).Spans() {
			if span.IsHole() {
				continue
			}
			for r := range d.File.Records(span.Page) {
				if !yield(r) {
					return
				}
			}
		}
	}
}

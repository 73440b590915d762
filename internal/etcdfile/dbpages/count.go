package dbpages

import (
	"errors"
	"hash/maphash"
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
	apply := func(r Record) {
		if key := maphash.Bytes(seed, r.Key); r.IsPut() && r.Lease == 0 {
			keys[key] = struct{}{}
		} else {
			delete(keys, key)
		}
	}
	err = Guard(func() error {
		switch current := file.Current(); {
		case current == nil:
		case current.KeyRoot == 0:
			records, _ := current.InlineRecords() // corrupt records do not count
			for _, r := range records {
				apply(r)
			}
		default:
			for span := range file.Tree(current.KeyRoot).Spans() {
				if span.IsHole() {
					continue
				}
				for r := range file.Records(span.Page) {
					apply(r)
				}
			}
		}
		return nil
	})
	return int64(len(keys)), err
}

// Package keypage reads a range of etcd keys one page at a time.
package keypage

import (
	"errors"
	"iter"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// FirstKey is the smallest valid key. A range from FirstKey with clientv3.WithFromKey covers the whole keyspace.
const FirstKey = "\x00"

// ErrEmptyPage is returned if a response contains no keys but reports that there are more. The rest of the range cannot be read.
var ErrEmptyPage = errors.New("the member returned an empty page but reported more keys")

// Pages returns an iterator over the pages of the range that starts at the key from. Iteration stops after the last page or the first
// error.
//
// The get function requests the page that starts at the given key, in ascending key order. It chooses the end of the range, the page size,
// the revision and the consistency level. It is not called again until the loop body has processed the previous page.
func Pages(from string, get func(from string) (*clientv3.GetResponse, error)) iter.Seq2[*clientv3.GetResponse, error] {
	return func(yield func(*clientv3.GetResponse, error) bool) {
		next := from
		for {
			page, err := get(next)
			if err != nil {
				yield(nil, err)
				return
			}
			if page.More && len(page.Kvs) == 0 {
				yield(nil, ErrEmptyPage)
				return
			}
			if !yield(page, nil) || !page.More {
				return
			}
			lastKey := page.Kvs[len(page.Kvs)-1].Key
			next = string(lastKey) + "\x00" // the smallest key that sorts after lastKey
		}
	}
}

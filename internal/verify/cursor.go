package verify

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func orEmpty[T any](stream ledger.Stream[T]) ledger.Stream[T] {
	if stream == nil {
		return func(func(T, error) bool) {}
	}
	return stream
}

// inOrder returns the values of a stream, and an error at the first value that is not greater than the one before it. Merges need sorted
// streams.
func inOrder[T any](stream ledger.Stream[T], compare func(a, b T) int, name string) ledger.Stream[T] {
	return func(yield func(T, error) bool) {
		var last, zero T
		position := 0
		for value, err := range stream {
			if err != nil {
				yield(zero, fmt.Errorf("read %s: %w", name, err))
				return
			}
			if position++; position > 1 && compare(last, value) >= 0 {
				yield(zero, fmt.Errorf("read %s: number %d is not in order: %+v after %+v", name, position, value, last))
				return
			}
			if last = value; !yield(value, nil) {
				return
			}
		}
	}
}

// group holds all records of one revision, which are those of one transaction.
type group struct {
	Rev     int64
	Records []ledger.Record
}

// groups groups the records of a history by revision. It skips records at or below the compaction point, because an unfinished compaction
// may have left some of them.
func groups(history ledger.Stream[ledger.Record], compacted int64) ledger.Stream[group] {
	return func(yield func(group, error) bool) {
		var open group
		for record, err := range history {
			if err != nil {
				yield(group{}, err)
				return
			}
			if record.Rev <= compacted {
				continue
			}
			if len(open.Records) > 0 && record.Rev != open.Rev {
				if !yield(open, nil) {
					return
				}
				open.Records = nil
			}
			open.Rev = record.Rev
			open.Records = append(open.Records, record)
		}
		if len(open.Records) > 0 {
			yield(open, nil)
		}
	}
}

package verify

import (
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// orEmpty returns the stream, or an empty stream if it is nil.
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
			position++
			if position > 1 && compare(last, value) >= 0 {
				yield(zero, fmt.Errorf("read %s: item %d is not in order: %+v after %+v", name, position, value, last))
				return
			}
			last = value
			if !yield(value, nil) {
				return
			}
		}
	}
}

// revisionGroup holds all records of one revision, that is, of one transaction.
type revisionGroup struct {
	Rev     int64
	Records []ledger.Record
}

// groupByRevision groups a history's records by revision. It skips records at or below the compaction point, as an unfinished compaction
// may have left some of them.
func groupByRevision(history ledger.Stream[ledger.Record], compacted int64) ledger.Stream[revisionGroup] {
	return func(yield func(revisionGroup, error) bool) {
		var current revisionGroup
		for record, err := range history {
			if err != nil {
				yield(revisionGroup{}, err)
				return
			}
			if record.Rev <= compacted {
				continue
			}
			if len(current.Records) > 0 && record.Rev != current.Rev {
				if !yield(current, nil) {
					return
				}
				current.Records = nil
			}
			current.Rev = record.Rev
			current.Records = append(current.Records, record)
		}
		if len(current.Records) > 0 {
			yield(current, nil)
		}
	}
}

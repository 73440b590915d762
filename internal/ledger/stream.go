package ledger

import (
	"errors"
	"iter"
)

// Stream yields values in order and stops after the first error. It can be iterated repeatedly, each time from the start.
type Stream[T any] = iter.Seq2[T, error]

// ErrIncomplete indicates that a stored stream has no end marker, because the drill crashed or the file was truncated. Values may be
// missing.
var ErrIncomplete = errors.New("the file is truncated (no end marker)")

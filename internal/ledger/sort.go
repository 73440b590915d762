package ledger

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/gob"
	"fmt"
	"io"
	"slices"
)

// runItems is the number of values that a Sorter holds in memory before it writes them to its Spill as a sorted run.
const runItems = 20_000

// runBufferBytes is the size of each run's read buffer during the merge.
const runBufferBytes = 16 << 10

// Spill is temporary storage for values that do not fit in memory, such as an *os.File. It is written sequentially and then read at
// arbitrary offsets.
type Spill interface {
	io.Writer
	io.ReaderAt
}

// Scratch creates a new, empty Spill. This package never closes or removes a Spill; the provider does so when the sorted streams are no
// longer needed.
type Scratch func() (Spill, error)

// Sort returns the values of in, stably sorted by compare. It holds a fixed number of values in memory and writes the rest to one Spill. T
// must be encodable with encoding/gob: exported fields and no interfaces.
func Sort[T any](in Stream[T], compare func(a, b T) int, scratch Scratch) (Stream[T], error) {
	sorter := NewSorter(compare, scratch)
	for value, err := range in {
		if err != nil {
			return nil, err
		}
		sorter.Add(value)
	}
	sorted := sorter.Sorted()
	return sorted, sorter.err
}

// Sorter is like Sort, but accepts values one at a time, so that one pass over a stream can feed several sorters. It is not safe for
// concurrent use.
type Sorter[T any] struct {
	compare  func(a, b T) int
	scratch  Scratch
	count    int64
	buffered []T
	spill    Spill
	written  int64 // the number of bytes written to spill
	runs     []run
	err      error // the first error from creating or writing spill
}

// run is one sorted part of the spill.
type run struct {
	offset int64
	size   int64
	items  int
}

// NewSorter returns an empty Sorter. See Sort for the arguments and the memory use.
func NewSorter[T any](compare func(a, b T) int, scratch Scratch) *Sorter[T] {
	return &Sorter[T]{compare: compare, scratch: scratch}
}

// Add adds a value. If writing to the Spill fails, further values are dropped and the stream returned by Sorted yields only that error.
func (s *Sorter[T]) Add(value T) {
	s.count++
	if s.err != nil {
		return
	}
	s.buffered = append(s.buffered, value)
	if len(s.buffered) == runItems {
		s.err = s.flush()
	}
}

// Len returns the number of values added.
func (s *Sorter[T]) Len() int64 { return s.count }

// Sorted returns all values in order. Add must not be called afterwards. The stream can be read repeatedly and concurrently.
func (s *Sorter[T]) Sorted() Stream[T] {
	if s.count < runItems {
		slices.SortStableFunc(s.buffered, s.compare)
		return sliceStream(s.buffered)
	}
	if s.err == nil {
		s.err = s.flush()
	}
	s.buffered = nil
	return s.merge
}

// sliceStream returns a stream of the slice's values.
func sliceStream[T any](buffered []T) Stream[T] {
	return func(yield func(T, error) bool) {
		for _, value := range buffered {
			if !yield(value, nil) {
				return
			}
		}
	}
}

// flush sorts the buffered values and writes them as one run.
func (s *Sorter[T]) flush() (err error) {
	if len(s.buffered) == 0 {
		return nil
	}
	if s.spill == nil {
		if s.spill, err = s.scratch(); err != nil {
			return fmt.Errorf("create temporary file for sorting: %w", err)
		}
	}
	slices.SortStableFunc(s.buffered, s.compare)
	var encoded bytes.Buffer
	encoder := gob.NewEncoder(&encoded)
	for i := range s.buffered {
		if err := encoder.Encode(&s.buffered[i]); err != nil {
			return fmt.Errorf("encode sorted run: %w", err)
		}
	}
	size, err := encoded.WriteTo(s.spill)
	if err != nil {
		return fmt.Errorf("write sorted run: %w", err)
	}
	s.runs = append(s.runs, run{offset: s.written, size: size, items: len(s.buffered)})
	s.written += size
	clear(s.buffered) // release the memory that the values refer to
	s.buffered = s.buffered[:0]
	return nil
}

// merge yields the values of all runs in order.
func (s *Sorter[T]) merge(yield func(T, error) bool) {
	var zero T
	if s.err != nil {
		yield(zero, s.err)
		return
	}
	var readers []*runReader[T] // sorted by current value
	for i, r := range s.runs {
		section := io.NewSectionReader(s.spill, r.offset, r.size)
		decoder := gob.NewDecoder(bufio.NewReaderSize(section, runBufferBytes))
		readers = append(readers, &runReader[T]{run: i, remaining: r.items, decoder: decoder})
		if _, err := readers[i].advance(); err != nil {
			yield(zero, err)
			return
		}
	}
	order := func(a, b *runReader[T]) int { return cmp.Or(s.compare(a.value, b.value), cmp.Compare(a.run, b.run)) }
	slices.SortFunc(readers, order)
	for len(readers) > 0 {
		first := readers[0]
		others := readers[1:]
		if !yield(first.value, nil) {
			return
		}
		more, err := first.advance()
		if err != nil {
			yield(zero, err)
			return
		}
		if !more {
			readers = others
			continue
		}
		// Move the reader that has advanced to its new position, so that readers stays sorted.
		at, _ := slices.BinarySearchFunc(others, first, order)
		copy(readers, others[:at])
		readers[at] = first
	}
}

// runReader reads the values of one run.
type runReader[T any] struct {
	run       int // breaks ties: earlier runs hold earlier values, which keeps the sort stable
	remaining int
	value     T
	decoder   *gob.Decoder
}

// advance reads the next value; more is false at the end of the run.
func (r *runReader[T]) advance() (more bool, err error) {
	if r.remaining == 0 {
		return false, nil
	}
	r.remaining--
	var next T // gob leaves absent fields as they are, so each value starts empty
	if err := r.decoder.Decode(&next); err != nil {
		return false, fmt.Errorf("read sorted run: %w", err)
	}
	r.value = next
	return true, nil
}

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

// runItems is how many values a Sorter holds in memory; beyond that they go to its spill.
const runItems = 20_000

// runBufferBytes is the size of the read buffer of each run while runs are merged.
const runBufferBytes = 16 << 10

// Spill is a place for what does not fit into memory; *os.File is one. It is written from its start to its end, and then
// read at any place.
type Spill interface {
	io.Writer
	io.ReaderAt
}

// Scratch makes a new, empty Spill. Whoever supplies it closes and removes what it made, once the sorted streams are no
// longer read: this package opens and deletes nothing.
type Scratch func() (Spill, error)

// Sort returns the values of in, ordered by compare; equal ones keep their order. Memory is bound by a fixed number of
// values; the rest lies in one Spill. T must be a type that encoding/gob can carry: exported fields, no interfaces.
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

// Sorter is Sort for values that arrive one by one, so that one pass over a stream can feed several. It is not safe for
// concurrent use.
type Sorter[T any] struct {
	compare func(a, b T) int
	scratch Scratch
	count   int64
	held    []T
	spill   Spill
	end     int64 // of what was written to spill
	runs    []run
	err     error // of the spill
}

// run is one sorted part of the spill.
type run struct {
	offset, size int64
	items        int
}

// NewSorter returns an empty Sorter; compare, scratch and the bounds are those of Sort.
func NewSorter[T any](compare func(a, b T) int, scratch Scratch) *Sorter[T] {
	return &Sorter[T]{compare: compare, scratch: scratch}
}

// Add takes one value. After an error of the scratch space it drops all values, and the stream of Sorted has only that error.
func (s *Sorter[T]) Add(value T) {
	s.count++
	if s.err != nil {
		return
	}
	s.held = append(s.held, value)
	if len(s.held) == runItems {
		s.err = s.flush()
	}
}

// Len returns how many values were added.
func (s *Sorter[T]) Len() int64 { return s.count }

// Sorted returns all values in order. Nothing may be added afterwards. The stream can be read several times, also by
// several readers at once.
func (s *Sorter[T]) Sorted() Stream[T] {
	if s.count < runItems {
		slices.SortStableFunc(s.held, s.compare)
		return values(s.held)
	}
	if s.err == nil {
		s.err = s.flush()
	}
	s.held = nil
	return s.merge
}

// values streams a slice.
func values[T any](held []T) Stream[T] {
	return func(yield func(T, error) bool) {
		for _, value := range held {
			if !yield(value, nil) {
				return
			}
		}
	}
}

// flush writes the held values as one run.
func (s *Sorter[T]) flush() (err error) {
	if len(s.held) == 0 {
		return nil
	}
	if s.spill == nil {
		if s.spill, err = s.scratch(); err != nil {
			return fmt.Errorf("make scratch space for sorting: %w", err)
		}
	}
	slices.SortStableFunc(s.held, s.compare)
	var encoded bytes.Buffer
	encoder := gob.NewEncoder(&encoded)
	for i := range s.held {
		if err := encoder.Encode(&s.held[i]); err != nil {
			return fmt.Errorf("spill while sorting: %w", err)
		}
	}
	size, err := encoded.WriteTo(s.spill)
	if err != nil {
		return fmt.Errorf("spill while sorting: %w", err)
	}
	s.runs = append(s.runs, run{offset: s.end, size: size, items: len(s.held)})
	s.end += size
	clear(s.held) // lets go of what the values point to
	s.held = s.held[:0]
	return nil
}

// merge is the stream over all runs.
func (s *Sorter[T]) merge(yield func(T, error) bool) {
	var zero T
	if s.err != nil {
		yield(zero, s.err)
		return
	}
	var heads []*head[T] // by value
	for i, r := range s.runs {
		section := io.NewSectionReader(s.spill, r.offset, r.size)
		decoder := gob.NewDecoder(bufio.NewReaderSize(section, runBufferBytes))
		heads = append(heads, &head[T]{run: i, left: r.items, decoder: decoder})
		if _, err := heads[i].advance(); err != nil {
			yield(zero, err)
			return
		}
	}
	order := func(a, b *head[T]) int { return cmp.Or(s.compare(a.value, b.value), cmp.Compare(a.run, b.run)) }
	slices.SortFunc(heads, order)
	for len(heads) > 0 {
		first, others := heads[0], heads[1:]
		if !yield(first.value, nil) {
			return
		}
		more, err := first.advance()
		if err != nil {
			yield(zero, err)
			return
		}
		if !more {
			heads = others
			continue
		}
		at, _ := slices.BinarySearchFunc(others, first, order)
		copy(heads, others[:at])
		heads[at] = first
	}
}

// head is the next value of one run.
type head[T any] struct {
	run     int // earlier runs hold earlier values, so that equal ones keep their order
	left    int
	value   T
	decoder *gob.Decoder
}

// advance reads the next value; more is false at the end of the run.
func (h *head[T]) advance() (more bool, err error) {
	if h.left == 0 {
		return false, nil
	}
	h.left--
	var next T // gob leaves absent fields as they are, so each value starts empty
	if err := h.decoder.Decode(&next); err != nil {
		return false, fmt.Errorf("read back what was spilled while sorting: %w", err)
	}
	h.value = next
	return true, nil
}

package ledger

import "iter"

// Cursor reads a stream one value at a time, so that several streams can be merged. After an error OK is false, so callers must check Err
// when the merge is done.
type Cursor[T any] struct {
	Head T    // the current value
	OK   bool // whether Head is valid
	Err  error
	Stop func() // releases the stream
	pull func() (T, error, bool)
}

// NewCursor returns a cursor at the first value of a stream. A nil stream is treated as empty. The caller must call Stop.
func NewCursor[T any](stream Stream[T]) *Cursor[T] {
	if stream == nil {
		stream = func(func(T, error) bool) {}
	}
	c := &Cursor[T]{}
	c.pull, c.Stop = iter.Pull2(stream)
	c.Advance()
	return c
}

// Advance moves to the next value.
func (c *Cursor[T]) Advance() {
	c.Head, c.Err, c.OK = c.pull()
	c.OK = c.OK && c.Err == nil
}

// Skip advances while before reports true for the current value.
func (c *Cursor[T]) Skip(before func(T) bool) {
	for c.OK && before(c.Head) {
		c.Advance()
	}
}

// Take returns the current value and advances.
func (c *Cursor[T]) Take() T {
	head := c.Head
	c.Advance()
	return head
}

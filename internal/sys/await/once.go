package await

import (
	"context"
	"fmt"
	"sync"
)

// Once caches the result of expensive work, such as building an image. One caller at a time does the work, while the others wait until it
// finishes or their context is done. Errors are not cached, so the next caller tries again. The zero value is not usable.
type Once[T any] struct {
	name   string
	gate   chan struct{} // holds a token while a caller is working; guards done and result
	done   bool
	result T
}

// NewOnce returns an empty Once. name describes the work in the error that a canceled caller receives.
func NewOnce[T any](name string) *Once[T] { return &Once[T]{name: name, gate: make(chan struct{}, 1)} }

// Do returns the cached result, or calls work if there is none.
func (o *Once[T]) Do(ctx context.Context, work func(context.Context) (T, error)) (result T, err error) {
	select {
	case o.gate <- struct{}{}:
		defer func() { <-o.gate }()
	case <-ctx.Done():
		return result, fmt.Errorf("%s: %w", o.name, context.Cause(ctx))
	}
	if o.done {
		return o.result, nil
	}
	if result, err = work(ctx); err != nil {
		return result, err
	}
	o.result = result
	o.done = true
	return result, nil
}

// Each holds one Once per key. Work for different keys can run concurrently. The zero value is not usable.
type Each[K comparable, T any] struct {
	name  string
	mu    sync.Mutex // guards byKey
	byKey map[K]*Once[T]
}

// NewEach returns an empty Each. name describes the work in the error that a canceled caller receives.
func NewEach[K comparable, T any](name string) *Each[K, T] {
	return &Each[K, T]{name: name, byKey: map[K]*Once[T]{}}
}

// Do returns the cached result for the key, or calls work if there is none.
func (e *Each[K, T]) Do(ctx context.Context, key K, work func(context.Context) (T, error)) (T, error) {
	e.mu.Lock()
	once := e.byKey[key]
	if once == nil {
		once = NewOnce[T](e.name)
		e.byKey[key] = once
	}
	e.mu.Unlock()
	return once.Do(ctx, work)
}

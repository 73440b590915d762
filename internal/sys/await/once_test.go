package await

import (
	"context"
	"errors"
	"testing"
)

func TestOnceCachesOnlySuccess(t *testing.T) {
	once := NewOnce[int]("count")
	calls := 0
	failing := true
	work := func(context.Context) (int, error) {
		if calls++; failing {
			return 0, errors.New("not yet")
		}
		return calls, nil
	}
	if _, err := once.Do(t.Context(), work); err == nil {
		t.Error("got nil, want the error from work")
	}
	failing = false
	for range 3 {
		if got, err := once.Do(t.Context(), work); got != 2 || err != nil {
			t.Errorf("got %d, %v, want the second call's result", got, err)
		}
	}
}

func TestOnceWaitCanBeCanceled(t *testing.T) {
	once := NewOnce[int]("count")
	entered := make(chan struct{})
	leave := make(chan struct{})
	first := make(chan error, 1)
	go func() {
		_, err := once.Do(t.Context(), func(context.Context) (int, error) {
			close(entered)
			<-leave
			return 1, nil
		})
		first <- err
	}()
	<-entered
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("enough")
	cancel(cause)
	if _, err := once.Do(ctx, nil); !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
	close(leave)
	if err := <-first; err != nil {
		t.Error(err)
	}
	if got, err := once.Do(t.Context(), nil); got != 1 || err != nil {
		t.Errorf("got %d, %v, want the cached result", got, err)
	}
}

func TestEachCachesPerKey(t *testing.T) {
	each := NewEach[string, string]("count")
	calls := 0
	for range 2 {
		for _, key := range []string{"a", "b"} {
			got, err := each.Do(t.Context(), key, func(context.Context) (string, error) {
				calls++
				return "of " + key, nil
			})
			if got != "of "+key || err != nil {
				t.Errorf("got %q, %v; want the result for key %s", got, err, key)
			}
		}
	}
	if calls != 2 {
		t.Errorf("got %d calls for two keys, want 2", calls)
	}
}

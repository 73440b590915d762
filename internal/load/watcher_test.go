package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// watchers are one of each kind, who watch the same member.
type watchers struct{ plain, informer *Watcher }

func watchBoth(t *testing.T, ctx context.Context, m *loadtest.Member) watchers {
	t.Helper()
	begin := func(caching bool) *Watcher {
		b, err := NewWatcher(ctx, m.Dial(t), WatchSpec{Caches: caching})
		check(t, err)
		t.Cleanup(b.Close)
		return b
	}
	return watchers{begin(false), begin(true)}
}

func (b watchers) each(do func(name string, b *Watcher)) {
	do("watcher", b.plain)
	do("informer", b.informer)
}

func writeKeys(t *testing.T, ctx context.Context, client *clientv3.Client, value string, n int) (last int64) {
	t.Helper()
	for i := range n {
		resp, err := client.Put(ctx, fmt.Sprintf("k%03d", i%40), value)
		check(t, err)
		last = resp.Header.Revision
	}
	return last
}

func awaitShown(t *testing.T, ctx context.Context, b *Watcher, what string, there func(WatchState) bool) WatchState {
	t.Helper()
	check(t, await.Until(ctx, await.Condition{Name: what}, func(context.Context) error {
		if s := b.Shown(); !there(s) {
			return fmt.Errorf("it shows %+v", s)
		}
		return nil
	}))
	return b.Shown()
}

func TestAClusterThatIsBehindIsDeafToItsWatchersUntilItPassesThem(t *testing.T) {
	ctx := t.Context()
	old, newCluster := loadtest.StartMember(t), loadtest.StartMember(t)
	client := old.Dial(t)
	writeKeys(t, ctx, client, "before", 10)
	both := watchBoth(t, ctx, old)
	last := writeKeys(t, ctx, client, "lost", 20)
	both.each(func(_ string, b *Watcher) {
		awaitShown(t, ctx, b, "all of the old cluster", func(s WatchState) bool { return s.Last == last })
	})
	old.Kill(t)
	both.each(func(_ string, b *Watcher) { b.Move(newCluster.URL()) })

	client = newCluster.Dial(t)
	end := writeKeys(t, ctx, client, "new", int(last)+5)
	both.each(func(name string, b *Watcher) {
		s := awaitShown(t, ctx, b, "the end", func(s WatchState) bool { return s.Resumed == end })
		if s.Failure != "" || s.Cancelled != 0 || s.Listed != 1 || s.Last != last || len(s.Clusters) != 2 {
			t.Errorf("%s: %+v", name, s)
		}
		var want []int64
		for rev := last + 1; rev <= end; rev++ {
			want = append(want, rev)
		}
		if !slices.Equal(s.Heard, want) {
			t.Errorf("%s heard %v, want %v", name, s.Heard, want)
		}
	})
	if differ, some, err := both.informer.Differences(ctx, client); err != nil || differ == 0 || len(some) == 0 {
		t.Errorf("the cache differs in %d keys: %v, %v", differ, some, err)
	}
	if differ, _, err := both.plain.Differences(ctx, client); err != nil || differ != 0 {
		t.Errorf("without a cache there are %d differences, %v", differ, err)
	}
}

func TestAClusterThatHasCompactedCancelsItsWatchersAndAnInformerListsAgain(t *testing.T) {
	ctx := t.Context()
	old, newCluster := loadtest.StartMember(t), loadtest.StartMember(t)
	both := watchBoth(t, ctx, old)
	last := writeKeys(t, ctx, old.Dial(t), "lost", 20)
	both.each(func(_ string, b *Watcher) {
		awaitShown(t, ctx, b, "all of the old cluster", func(s WatchState) bool { return s.Last == last })
	})
	client := newCluster.Dial(t)
	point := writeKeys(t, ctx, client, "new", 60)
	_, err := client.Compact(ctx, point)
	check(t, err)
	old.Kill(t)
	both.each(func(_ string, b *Watcher) { b.Move(newCluster.URL()) })

	select {
	case <-both.plain.Ended():
	case <-ctx.Done():
		t.Fatal("the watcher was not cancelled")
	}
	if s := both.plain.Shown(); s.Cancelled != point || len(s.Heard) != 0 || s.Failure != "" {
		t.Errorf("watcher: %+v", s)
	}
	awaitShown(t, ctx, both.informer, "the second list", func(s WatchState) bool { return s.Listed == 2 })
	end := writeKeys(t, ctx, client, "newer", 3)
	s := awaitShown(t, ctx, both.informer, "the end", func(s WatchState) bool { return s.Resumed == end })
	if s.Cancelled != point || s.Failure != "" || !slices.Equal(s.Heard, []int64{end - 2, end - 1, end}) {
		t.Errorf("informer: %+v", s)
	}
	if differ, some, err := both.informer.Differences(ctx, client); err != nil || differ != 0 {
		t.Errorf("the cache differs in %d keys: %v, %v", differ, some, err)
	}
}

func TestAClientOfAClusterThatIsGoneResumesWhereItHadBeen(t *testing.T) {
	ctx := t.Context()
	member := loadtest.StartMember(t)
	client := member.Dial(t)
	point := writeKeys(t, ctx, client, "new", 20)
	_, err := client.Compact(ctx, point)
	check(t, err)
	for name, caching := range map[string]bool{"watcher": false, "informer": true} {
		b, err := NewWatcher(ctx, member.Dial(t), WatchSpec{From: point - 4, Caches: caching})
		check(t, err)
		if !caching {
			<-b.Ended()
		}
		s := awaitShown(t, ctx, b, "its end, or the list", func(s WatchState) bool { return s.Cancelled != 0 && (!caching || s.Listed == 1) })
		if s.Cancelled != point || s.Last != point-5 || s.Failure != "" {
			t.Errorf("%s: %+v", name, s)
		}
		if differ, some, err := b.Differences(ctx, client); err != nil || differ != 0 {
			t.Errorf("the cache of the %s differs in %d keys: %v, %v", name, differ, some, err)
		}
		b.Close()
	}
	deaf, err := NewWatcher(ctx, member.Dial(t), WatchSpec{From: point + 4})
	check(t, err)
	end := writeKeys(t, ctx, client, "newer", 5)
	s := awaitShown(t, ctx, deaf, "the end", func(s WatchState) bool { return s.Resumed == end })
	if s.Cancelled != 0 || !slices.Equal(s.Heard, []int64{end - 1, end}) {
		t.Errorf("a revision that was seen before: %+v", s)
	}
	deaf.Close()
}

func TestAWatcherThatCannotBeginSaysSo(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := NewWatcher(ended, client, WatchSpec{Caches: true}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// TestAWatchOfTheFutureIsNotSilent watches from the next revision while nobody writes, as beside a member without a quorum.
func TestAWatchOfTheFutureIsNotSilent(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	last := writeKeys(t, t.Context(), client, "old", 3)
	w, err := NewWatcher(t.Context(), client, WatchSpec{Member: "m1", From: last + 1})
	check(t, err)
	defer w.Close()
	check(t, w.Await(t.Context(), last))
	if silence := w.Watch().Silence; silence.Due != 0 {
		t.Errorf("got %+v", silence)
	}
}

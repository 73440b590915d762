//go:build integration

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

// watchers is a plain watcher and an informer on the same member.
type watchers struct{ plain, informer *Watcher }

func watchBoth(t *testing.T, ctx context.Context, m *loadtest.Member) watchers {
	t.Helper()
	start := func(caching bool) *Watcher {
		w, err := NewWatcher(ctx, m.Dial(t), WatchSpec{Caches: caching})
		check(t, err)
		t.Cleanup(w.Close)
		return w
	}
	return watchers{start(false), start(true)}
}

func (w watchers) each(do func(name string, w *Watcher)) {
	do("watcher", w.plain)
	do("informer", w.informer)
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

func waitForState(t *testing.T, ctx context.Context, w *Watcher, name string, satisfied func(WatchState) bool) WatchState {
	t.Helper()
	check(t, await.Until(ctx, await.Condition{Name: name}, func(context.Context) error {
		if s := w.State(); !satisfied(s) {
			return fmt.Errorf("the state is %+v", s)
		}
		return nil
	}))
	return w.State()
}

func TestWatchersMissEventsOnClusterWithLowerRevision(t *testing.T) {
	ctx := t.Context()
	old := loadtest.StartMember(t)
	newCluster := loadtest.StartMember(t)
	client := old.Dial(t)
	writeKeys(t, ctx, client, "before", 10)
	both := watchBoth(t, ctx, old)
	last := writeKeys(t, ctx, client, "lost", 20)
	both.each(func(_ string, w *Watcher) {
		waitForState(t, ctx, w, "all events of the old cluster", func(s WatchState) bool { return s.FirstClusterRevision == last })
	})
	old.Kill(t)
	both.each(func(_ string, w *Watcher) { w.SetEndpoint(newCluster.URL()) })

	client = newCluster.Dial(t)
	end := writeKeys(t, ctx, client, "new", int(last)+5)
	both.each(func(name string, w *Watcher) {
		s := waitForState(t, ctx, w, "the last event", func(s WatchState) bool { return s.Revision == end })
		if s.Error != "" || s.CompactRevision != 0 || s.Lists != 1 || s.FirstClusterRevision != last || len(s.Clusters) != 2 {
			t.Errorf("%s: got %+v, want an uninterrupted watch that left the first of two clusters at revision %d", name, s, last)
		}
		var want []int64
		for rev := last + 1; rev <= end; rev++ {
			want = append(want, rev)
		}
		if !slices.Equal(s.OtherClusterRevisions, want) {
			t.Errorf("%s received %v, want %v", name, s.OtherClusterRevisions, want)
		}
	})
	if count, examples, err := both.informer.Differences(ctx, client); err != nil || count == 0 || len(examples) == 0 {
		t.Errorf("got %d differences (%v) and error %v, want a stale cache", count, examples, err)
	}
	if count, _, err := both.plain.Differences(ctx, client); err != nil || count != 0 {
		t.Errorf("watcher without a cache: got %d differences and error %v, want none", count, err)
	}
}

func TestCompactionCancelsWatcherAndInformerRelists(t *testing.T) {
	ctx := t.Context()
	old := loadtest.StartMember(t)
	newCluster := loadtest.StartMember(t)
	both := watchBoth(t, ctx, old)
	last := writeKeys(t, ctx, old.Dial(t), "lost", 20)
	both.each(func(_ string, w *Watcher) {
		waitForState(t, ctx, w, "all events of the old cluster", func(s WatchState) bool { return s.FirstClusterRevision == last })
	})
	client := newCluster.Dial(t)
	compactRevision := writeKeys(t, ctx, client, "new", 60)
	_, err := client.Compact(ctx, compactRevision)
	check(t, err)
	old.Kill(t)
	both.each(func(_ string, w *Watcher) { w.SetEndpoint(newCluster.URL()) })

	select {
	case <-both.plain.Done():
	case <-ctx.Done():
		t.Fatal("the watcher was not canceled")
	}
	if s := both.plain.State(); s.CompactRevision != compactRevision || len(s.OtherClusterRevisions) != 0 || s.Error != "" {
		t.Errorf("watcher: got %+v, want a watch canceled at revision %d without events", s, compactRevision)
	}
	waitForState(t, ctx, both.informer, "the second list", func(s WatchState) bool { return s.Lists == 2 })
	end := writeKeys(t, ctx, client, "newer", 3)
	s := waitForState(t, ctx, both.informer, "the last event", func(s WatchState) bool { return s.Revision == end })
	if s.CompactRevision != compactRevision || s.Error != "" || !slices.Equal(s.OtherClusterRevisions, []int64{end - 2, end - 1, end}) {
		t.Errorf("informer: got %+v, want the 3 events after the compaction at revision %d", s, compactRevision)
	}
	if count, examples, err := both.informer.Differences(ctx, client); err != nil || count != 0 {
		t.Errorf("got %d differences (%v) and error %v, want none", count, examples, err)
	}
}

func TestWatcherResumesAtRevisionOfLostCluster(t *testing.T) {
	ctx := t.Context()
	member := loadtest.StartMember(t)
	client := member.Dial(t)
	compactRevision := writeKeys(t, ctx, client, "new", 20)
	_, err := client.Compact(ctx, compactRevision)
	check(t, err)
	for name, caching := range map[string]bool{"watcher": false, "informer": true} {
		w, err := NewWatcher(ctx, member.Dial(t), WatchSpec{From: compactRevision - 4, Caches: caching})
		check(t, err)
		if !caching {
			<-w.Done()
		}
		s := waitForState(t, ctx, w, "the cancellation or the new list", func(s WatchState) bool {
			return s.CompactRevision != 0 && (!caching || s.Lists == 1)
		})
		if s.CompactRevision != compactRevision || s.FirstClusterRevision != compactRevision-5 || s.Error != "" {
			t.Errorf("%s: got %+v, want a watch canceled at revision %d without events", name, s, compactRevision)
		}
		if count, examples, err := w.Differences(ctx, client); err != nil || count != 0 {
			t.Errorf("%s: got %d differences (%v) and error %v, want none", name, count, examples, err)
		}
		w.Close()
	}
	ahead, err := NewWatcher(ctx, member.Dial(t), WatchSpec{From: compactRevision + 4})
	check(t, err)
	end := writeKeys(t, ctx, client, "newer", 5)
	s := waitForState(t, ctx, ahead, "the last event", func(s WatchState) bool { return s.Revision == end })
	if s.CompactRevision != 0 || !slices.Equal(s.OtherClusterRevisions, []int64{end - 1, end}) {
		t.Errorf("got %+v, want only the 2 events from the start revision onward", s)
	}
	ahead.Close()
}

func TestNewWatcherFailsWithCanceledContext(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := NewWatcher(canceled, client, WatchSpec{Caches: true}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

// TestWatchAtFutureRevisionIsNotStalled watches from the next revision while there are no writes, as happens on a member without quorum.
func TestWatchAtFutureRevisionIsNotStalled(t *testing.T) {
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	last := writeKeys(t, t.Context(), client, "old", 3)
	w, err := NewWatcher(t.Context(), client, WatchSpec{Member: "m1", From: last + 1})
	check(t, err)
	defer w.Close()
	check(t, w.Await(t.Context(), last))
	if stall := w.summary().Stall; stall.Revision != 0 {
		t.Errorf("got %+v, want no stall", stall)
	}
}

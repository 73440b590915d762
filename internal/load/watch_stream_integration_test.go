//go:build integration

package load

import (
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// TestWatchStreamFiltersEventsPerWatch includes watches that start at a past revision.
func TestWatchStreamFiltersEventsPerWatch(t *testing.T) {
	ctx := t.Context()
	client := loadtest.StartMember(t).Dial(t)
	recorder := NewRecorder(digestKey(), nil)
	first, err := client.Put(ctx, "a", "1")
	check(t, err)
	from := first.Header.Revision
	watches := []ledger.Watch{
		{Key: "a", End: "c", From: from, PrevKV: true, Progress: true},
		{Key: "a", From: from, NoDeletes: true, Fragments: true},
		{Key: "a", End: "c", NoPuts: true},
		{Key: "a", End: "c", NoPuts: true, NoDeletes: true},
	}
	s, err := recorder.openStream(clientv3.WithRequireLeader(ctx), client, watches)
	check(t, err)
	_, err = client.Put(ctx, "b", "2")
	check(t, err)
	last, err := client.Txn(ctx).Then(clientv3.OpPut("b", "3"), clientv3.OpDelete("a")).Commit()
	check(t, err)
	s.waitForRevision(ctx, last.Header.Revision)
	check(t, s.close(ctx))

	history := recorder.History()
	got := map[int][]ledger.Key{}
	for event, err := range history.Events {
		check(t, err)
		got[event.Watch] = append(got[event.Watch], event.Record.Key)
	}
	for id, want := range map[int][]ledger.Key{1: {"a", "b", "b", "a"}, 2: {"a"}, 3: {"a"}, 4: nil} {
		if !slices.Equal(got[id], want) {
			t.Errorf("watch %d received %q, want %q", id, got[id], want)
		}
	}
	for _, w := range history.Watches {
		if w.ProtocolError != "" || w.OutOfOrder.Revision != 0 || w.Stall.Revision != 0 || w.Last != last.Header.Revision {
			t.Errorf("got %+v, want a watch without violations that reached revision %d", w, last.Header.Revision)
		}
	}
}

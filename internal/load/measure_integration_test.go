//go:build integration

package load

import (
	"slices"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
)

// The only worker waits an hour after its first write, as if it were stuck, so only a standby write can end AwaitAvailable.
func TestMeterWritesWhileTheWorkersAreStuck(t *testing.T) {
	ctx := t.Context()
	member := loadtest.StartMember(t)
	book := newMemLedger()
	l, err := Start(ctx, Options{
		Targets: []Target{member, &unreachableTarget{}}, Ledger: book, Profile: Puts, Keys: 1, Workers: 1, WriteInterval: time.Hour,
		DigestKey: digestKey(),
	})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	meter := l.Measure(ctx)
	l.PauseWrites()()
	since := time.Now()
	meter.AwaitAvailable(ctx, time.Minute)
	measured := meter.Stop(ctx)
	_, err = l.Stop(ctx)
	check(t, err)

	isServedStandby := func(e ledger.Entry) bool { return e.IsStandby() && e.ShowsAvailability() && e.Call.After(since) }
	if entries := book.entries(t); !slices.ContainsFunc(entries, isServedStandby) {
		t.Errorf("no standby write was acknowledged: %+v", entries)
	}
	stored, err := member.Dial(t).Get(ctx, ledger.StandbyPrefix, clientv3.WithPrefix())
	check(t, err)
	if stored.Count > 0 {
		t.Errorf("standby writes have created %d keys", stored.Count)
	}
	if len(measured.Excluded) != 1 || !measured.Contains(measured.Excluded[0].To) {
		t.Errorf("got the exclusions %v, want the pause", measured.Excluded)
	}
}

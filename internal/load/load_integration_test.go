//go:build integration

package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func TestLedgerMatchesHistoryWithoutFaults(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	writes := newMemLedger()
	l, err := Start(ctx, Options{
		Targets:        []Target{m},
		Ledger:         writes,
		Keys:           3000,
		Seed:           7,
		DigestKey:      digestKey(),
		RequestTimeout: time.Hour,
		DrainGrace:     time.Hour, // so that a slow machine causes no unknown outcomes
	})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	tally, err := l.Stop(ctx)
	check(t, err)

	entries := writes.entries(t)
	revision := m.Revision(t)
	if got := count(entries); got != tally || tally != l.Tally() {
		t.Errorf("got tally %+v, want %+v as in the ledger", tally, got)
	}
	if tally.Acknowledged < 3000 || tally.Unknown != 0 || tally.Refused != 0 {
		t.Errorf("got tally %+v, want at least 3000 acknowledged writes and no others", tally)
	}
	data, err := readBack(ctx, m.Dial(t), revision, 0)
	check(t, err)
	unowned := checkHistory(t, data.records, entries)
	for _, rev := range unowned {
		if !slices.ContainsFunc(entries, func(e ledger.Entry) bool { return e.Op == ledger.OpRevoke && e.Revision == rev }) {
			t.Errorf("revision %d belongs to neither a write nor a lease revocation", rev)
		}
	}
	if owning := l.RevisionsCreated(); owning+int64(len(unowned)) != revision-1 { // a new store starts at revision 1
		t.Errorf("got %d revisions from writes and %d from leases, but the store is at revision %d", owning, len(unowned), revision)
	}
	for rev := int64(2); rev <= revision; rev++ { // a new store starts at revision 1
		if _, found := slices.BinarySearchFunc(data.records, rev, compareRevision); !found {
			t.Fatalf("the history lacks revision %d", rev)
		}
	}
	checkOperationMix(t, entries)
	checkLeasesAttached(t, entries, data)
}

func TestRevisionDoesNotAdvanceWhileWritesArePaused(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: newMemLedger(), Keys: 100, DigestKey: digestKey(), RequestTimeout: time.Hour})
	check(t, err)
	check(t, l.AwaitFilled(ctx))

	resume := l.PauseWrites()
	paused := m.Revision(t)
	await.Sleep(ctx, 300*time.Millisecond)
	if got := m.Revision(t); got != paused {
		t.Errorf("the store went from revision %d to %d during the pause", paused, got)
	}
	resume()
	check(t, await.Until(ctx, await.Condition{Name: "a write after the pause", Timeout: time.Minute}, func(context.Context) error {
		if m.Revision(t) == paused {
			return errors.New("the revision is unchanged")
		}
		return nil
	}))
	_, err = l.Stop(ctx)
	check(t, err)
}

func compareRevision(r ledger.Record, rev int64) int { return int(r.Rev - rev) }

func checkOperationMix(t *testing.T, entries []ledger.Entry) {
	t.Helper()
	seen := make(map[string]int)
	for _, e := range entries {
		seen[string(e.Op)]++
		if e.Outcome != ledger.Acknowledged {
			continue
		}
		if e.Revision == 0 || e.Member == 0 || e.Cluster == 0 || e.Return.Before(e.Call) {
			t.Fatalf("an acknowledged entry lacks its revision, IDs or valid timestamps: %+v", e)
		}
		if !e.Owns {
			seen["unowned "+string(e.Op)]++
		}
		for _, c := range e.Changes {
			if c.Void && e.Op == ledger.OpTxn && e.Owns {
				seen["void in txn"]++
			}
		}
	}
	for _, kind := range []string{
		"put", "delete", "txn", "grant", "unowned delete", "unowned txn", "unowned grant", "void in txn", "revoke",
	} {
		if seen[kind] == 0 {
			t.Errorf("the workload generated no %s: %v", kind, seen)
		}
	}
	if seen["unowned put"] > 0 || seen["unowned grant"] != seen["grant"] {
		t.Errorf("got %v, want every put and no grant to own a revision", seen)
	}
}

func checkLeasesAttached(t *testing.T, entries []ledger.Entry, data memberData) {
	t.Helper()
	granted := make(map[int64]bool)
	for _, e := range entries {
		if e.Op == ledger.OpGrant && e.Outcome == ledger.Acknowledged {
			granted[e.Lease] = e.TTLSeconds == 3600
		}
	}
	attached := 0
	for _, p := range data.keys {
		if p.Lease == 0 {
			continue
		}
		attached++
		if !granted[p.Lease] {
			t.Errorf("%s has lease %x, which was not granted for an hour", p.Key, p.Lease)
		}
	}
	if attached == 0 {
		t.Error("no key has a lease")
	}
}

func TestFailedCompareCreatesNoRevision(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	before := m.Revision(t)
	o := operation{
		seq:    1,
		kind:   ledger.OpTxn,
		guards: []guard{alwaysFalse("/w00/k000001")},
		edits:  []edit{{key: "/w00/k000001", value: "v"}, {key: "/w00/k000002", remove: true}},
	}
	l := &Load{options: Options{RequestTimeout: time.Hour}.withDefaults(), recorder: NewRecorder(digestKey(), nil)}
	entry := newWorker(l, 0, newRoster([]Target{m}).newPool(harness.Access{})).write(ctx, client, o)
	if entry.Outcome != ledger.Acknowledged || entry.Owns || entry.Revision != before {
		t.Errorf("got %+v, want an acknowledged entry at revision %d that owns no revision", entry, before)
	}
	if after := m.Revision(t); after != before {
		t.Errorf("the store went from revision %d to %d", before, after)
	}
}

func TestWorkloadSurvivesRestartAtNewAddress(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	writes := newMemLedger()
	l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: writes, Keys: 2000, Seed: 8, DigestKey: digestKey()})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	m.Kill(t)
	atKill := l.Tally()
	m.Start(t)
	awaitAcknowledged(t, l, atKill.Acknowledged+200)
	tally, err := l.Stop(ctx)
	check(t, err)

	entries := writes.entries(t)
	if got := count(entries); got != tally {
		t.Errorf("got tally %+v, want %+v as in the ledger", tally, got)
	}
	data, err := readBack(ctx, m.Dial(t), m.Revision(t), 0)
	check(t, err)
	unowned := checkHistory(t, data.records, entries)
	t.Logf("%+v; revisions of unknown writes: %v", tally, unowned)
	groups := byRevision(data.records)
	for _, rev := range unowned {
		first := groups[rev][0]
		lease := leaseBefore(data.records, first)
		if !slices.ContainsFunc(entries, func(e ledger.Entry) bool { return couldHaveCreated(e, first, lease) }) {
			t.Errorf("revision %d matches neither a write with an unknown outcome nor a revoked lease: %+v", rev, groups[rev])
		}
	}
}

// couldHaveCreated reports whether e explains a record that no acknowledged write owns. It does if it is a write of the same key and value
// with an unknown outcome, or if it may have deleted the key by revoking lease, which the key had before the record.
func couldHaveCreated(e ledger.Entry, r ledger.Record, lease int64) bool {
	if e.Op == ledger.OpRevoke {
		return r.Delete && lease != 0 && e.Lease == lease && e.Outcome != ledger.Refused
	}
	return e.Outcome == ledger.Unknown && slices.ContainsFunc(e.Changes, func(c ledger.Change) bool {
		return c.Key == r.Key && c.Digest == r.Digest
	})
}

// leaseBefore returns the lease that r's key had before r.
func leaseBefore(records []ledger.Record, r ledger.Record) (lease int64) {
	for _, before := range records {
		if before.Rev < r.Rev && before.Key == r.Key {
			lease = before.Lease
		}
	}
	return lease
}

// awaitAcknowledged waits until the given total number of writes has been acknowledged.
func awaitAcknowledged(t *testing.T, l *Load, acknowledged int64) {
	t.Helper()
	check(t, await.Until(t.Context(), await.Condition{Name: "more writes"}, func(context.Context) error {
		if l.Tally().Acknowledged < acknowledged {
			return errors.New("too few writes")
		}
		return nil
	}))
}

func TestStopLeavesNothingRunning(t *testing.T) {
	for name, inject := range map[string]func(*testing.T, *loadtest.Member){
		"running server": func(*testing.T, *loadtest.Member) {},
		"frozen server":  func(t *testing.T, m *loadtest.Member) { m.Signal(t, syscall.SIGSTOP) },
		"killed server":  func(t *testing.T, m *loadtest.Member) { m.Kill(t) },
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			m := loadtest.StartMember(t)
			writes := newMemLedger()
			before := goleak.IgnoreCurrent()
			l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: writes, Keys: 200, DigestKey: digestKey()})
			check(t, err)
			check(t, l.AwaitFilled(ctx))
			inject(t, m)
			tally, err := l.Stop(ctx)
			check(t, err)
			again, err := l.Stop(ctx)
			check(t, err)
			if got := count(writes.entries(t)); got != tally || again != tally {
				t.Errorf("got tallies %+v and %+v, want %+v as in the ledger", tally, again, got)
			}
			goleak.VerifyNone(t, before)
		})
	}
}

func TestUnreachableClusterProducesNoEntries(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	writes := newMemLedger()
	m.Kill(t)
	l, err := Start(ctx, Options{Targets: []Target{m, &unreachableTarget{}}, Ledger: writes, Keys: 1})
	check(t, err)
	short, cancel := context.WithTimeout(ctx, 700*time.Millisecond)
	defer cancel()
	if err := l.AwaitFilled(short); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("AwaitFilled returned %v, want a timeout", err)
	}
	tally, err := l.Stop(ctx)
	check(t, err)
	if tally != (Tally{}) {
		t.Errorf("got tally %+v, want no writes", tally)
	}
}

func TestLedgerErrorStopsWorkload(t *testing.T) {
	ctx := t.Context()
	full := errors.New("no space left")
	writes := &failingLedger{err: full}
	l, err := Start(ctx, Options{Targets: []Target{loadtest.StartMember(t)}, Ledger: writes, Keys: 10})
	check(t, err)
	if err := l.AwaitFilled(ctx); !errors.Is(err, full) {
		t.Errorf("AwaitFilled returned %v, want %v", err, full)
	}
	if _, err := l.Stop(ctx); !errors.Is(err, full) {
		t.Errorf("Stop returned %v, want %v", err, full)
	}
	if writes.ended {
		t.Error("the ledger was finalized although it lacks entries")
	}
}

// TestLedgerIsFlushedWithoutStop reads the ledger file of a workload that has not been stopped, as it would be after SIGKILL.
func TestLedgerIsFlushedWithoutStop(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	file, err := os.Create(filepath.Join(t.TempDir(), "ledger.jsonl"))
	check(t, err)
	defer file.Close() //nolint:errcheck // the test is over by then
	l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: ledger.NewWriter(file), Keys: 1, Workers: 1, RequestTimeout: time.Hour})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	m.Signal(t, syscall.SIGSTOP) // otherwise, further entries would fill the buffer and flush it
	check(t, await.Until(ctx, await.Condition{Name: "the ledger on disk", Timeout: 30 * time.Second}, func(context.Context) error {
		var found int64
		var end error
		for _, err := range ledger.ReadEntries(func() (io.ReadCloser, error) { return os.Open(file.Name()) }) {
			end = err
			if err == nil {
				found++
			}
		}
		if want := l.Tally().Acknowledged; found != want || !errors.Is(end, ledger.ErrIncomplete) {
			return fmt.Errorf("%d of %d entries, %w", found, want, end)
		}
		return nil
	}))
	_, err = l.Stop(ctx)
	check(t, err)
}

func TestPutsProfileWritesSingleKeys(t *testing.T) {
	writes := newMemLedger()
	l, err := Start(t.Context(), Options{Targets: []Target{loadtest.StartMember(t)}, Ledger: writes, Profile: Puts, Keys: 500, Workers: 8})
	check(t, err)
	check(t, l.AwaitFilled(t.Context()))
	_, err = l.Stop(t.Context())
	check(t, err)
	for _, e := range writes.entries(t) {
		if e.Op != ledger.OpPut || len(e.Changes) != 1 {
			t.Fatalf("got %+v, want a put of one key", e)
		}
	}
}

func TestEntriesRecordRespondingMember(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	writes := newMemLedger()
	l, err := Start(ctx, Options{Targets: []Target{m}, Ledger: writes, Keys: 50, Workers: 4})
	check(t, err)
	check(t, l.AwaitFilled(ctx))
	_, err = l.Stop(ctx)
	check(t, err)
	resp, err := m.Dial(t).Get(ctx, "x")
	check(t, err)
	want := fmt.Sprint(identity.MemberID(resp.Header.MemberId), identity.ClusterID(resp.Header.ClusterId))
	for _, e := range writes.entries(t) {
		if e.Outcome == ledger.Acknowledged && fmt.Sprint(e.Member, e.Cluster) != want {
			t.Fatalf("got member %s and cluster %s, want %s", e.Member, e.Cluster, want)
		}
	}
}

func TestWriteToDifferentClusterIsUnknown(t *testing.T) {
	ctx := t.Context()
	m := loadtest.StartMember(t)
	writes := newMemLedger()
	l, err := Start(ctx, Options{
		Targets:   []Target{m},
		Access:    harness.Access{Cluster: 1},
		Ledger:    writes,
		Workers:   2,
		Seed:      7,
		DigestKey: digestKey(),
	})
	check(t, err)
	check(t, await.Until(ctx, await.Condition{Name: "writes"}, func(context.Context) error {
		if l.Tally().Unknown < 4 {
			return errors.New("too few writes")
		}
		return nil
	}))
	tally, err := l.Stop(ctx)
	check(t, err)
	if tally.Acknowledged != 0 || tally.Refused != 0 {
		t.Errorf("got tally %+v, want only unknown outcomes", tally)
	}
	for _, e := range writes.entries(t) {
		if e.Cluster != 0 || e.Revision != 0 || !strings.Contains(e.Reason, harness.ErrForeignCluster.Error()) {
			t.Errorf("got %+v, want an entry without cluster and revision that reports a foreign cluster", e)
		}
	}
}

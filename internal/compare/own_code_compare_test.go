package compare

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// store is a small model of etcd's key-value store, which builds the databases of these tests.
type store struct {
	revision, compacted int64
	history             []ledger.Record
	keys                map[ledger.Key]ledger.KeyValue
	leases              map[int64]ledger.Lease
	state               ledger.State
}

// The leases of every store.
const (
	longLease  = 1
	shortLease = 2
)

// newStore returns a store at revision 5.
func newStore() *store {
	s := &store{
		revision: 1,
		keys:     map[ledger.Key]ledger.KeyValue{},
		leases:   map[int64]ledger.Lease{longLease: {ID: longLease, TTL: 600}, shortLease: {ID: shortLease, TTL: 2}},
	}
	s.state.Auth.Users = []ledger.User{{Name: "app", Roles: []string{"writer"}, Password: "first"}}
	return s.do("a=1", "b=1", "c=1@1", "lock=1@2")
}

// do applies writes such as "a=1", "a=1@2" for a lease, or "a" for a deletion. Spaces separate the changes of one transaction.
func (s *store) do(writes ...string) *store {
	for _, write := range writes {
		s.revision++
		for i, change := range strings.Fields(write) {
			name, value, isPut := strings.Cut(change, "=")
			record := ledger.Record{Rev: s.revision, Sub: int64(i), Key: ledger.Key(name), Delete: !isPut}
			previous := s.keys[record.Key]
			delete(s.keys, record.Key)
			if isPut {
				digest, lease, _ := strings.Cut(value, "@")
				record.Digest, record.Mod, record.Version = digest, s.revision, previous.Version+1
				record.Create = cmp.Or(previous.Create, s.revision)
				record.Lease, _ = strconv.ParseInt(lease, 10, 64)
				s.keys[record.Key] = ledger.KeyValue{
					Key: record.Key, Digest: digest, Create: record.Create, Mod: record.Mod, Version: record.Version, Lease: record.Lease,
				}
			}
			s.history = append(s.history, record)
		}
	}
	return s
}

func (s *store) with(edit func(*store)) *store {
	edit(s)
	return s
}

func (s *store) expire() *store {
	delete(s.leases, shortLease)
	return s.do("lock")
}

func streamOfValues[T any](values []T) ledger.Stream[T] {
	return func(yield func(T, error) bool) {
		for _, value := range values {
			if !yield(value, nil) {
				return
			}
		}
	}
}

func (s *store) database() Database {
	return Database{
		Revision:  s.revision,
		Compacted: s.compacted,
		History:   streamOfValues(slices.DeleteFunc(slices.Clone(s.history), func(r ledger.Record) bool { return r.Rev <= s.compacted })),
		Keys:      streamOfValues(slices.SortedFunc(maps.Values(s.keys), ledger.KeyValue.Compare)),
		Leases:    s.leases,
		State:     s.state,
	}
}

// laterWrites take the old cluster from revision 5 to 9.
func laterWrites() []string { return []string{"a=2", "d=1 e=1", "a=3", "b"} }

// resultFor returns the comparison of a restore that took 3 seconds with a backup at revision 5.
func resultFor(restored *store) OwnResult {
	return OwnResult{
		Before:   newStore().database(),
		After:    newStore().database(),
		Last:     newStore().do(laterWrites()...).database(),
		Restored: restored.database(),
		Backup:   Backup{Name: "a", From: 5, To: 5},
		Took:     3 * time.Second,
	}
}

func findingOf(t *testing.T, err error) verdict.Finding {
	t.Helper()
	violation, ok := errors.AsType[*evidence.ViolationError](err)
	if !ok {
		t.Fatalf("got %v, want a violation", err)
	}
	return violation.Incident.Findings[0]
}

func TestCompareFindsTheRevisionOfCorrectData(t *testing.T) {
	for name, c := range map[string]struct {
		restored   *store
		at         int64
		renumbered bool
		expired    int64
	}{
		"snapshot":              {restored: newStore(), at: 5},
		"some deltas":           {restored: newStore().do(laterWrites()[:2]...), at: 7},
		"all deltas":            {restored: newStore().do(laterWrites()...), at: 9},
		"compacted deltas":      {restored: newStore().do(laterWrites()...).with(func(s *store) { s.compacted = 9 }), at: 9},
		"expiry":                {restored: newStore().expire(), at: 5, renumbered: true, expired: 1},
		"expiry before deltas":  {restored: newStore().expire().do(laterWrites()...), at: 9, renumbered: true, expired: 1},
		"split transaction":     {restored: newStore().do("a=2", "d=1", "e=1"), at: 7, renumbered: true},
		"key of the restore":    {restored: newStore().do("x=1", "x"), at: 5, renumbered: true},
		"same number, own key":  {restored: newStore().do("a=2 x=1", "d=1 e=1 x"), at: 7, renumbered: true},
		"reordered transaction": {restored: newStore().do("a=2", "e=1 d=1"), at: 7},
	} {
		var o evidence.OwnCode
		if err := OwnCode(&o, resultFor(c.restored)); err != nil || o.At != c.at || o.Renumbered != c.renumbered || o.Expired != c.expired {
			t.Errorf("%s: got %+v and %v; want revision %d, renumbered: %t, and %d expired keys", name, o, err, c.at, c.renumbered, c.expired)
		}
	}
}

func TestCompareAcceptsOneValueOnBothSidesOfACompaction(t *testing.T) {
	writes := []string{"a=2", "a=2", "a=2", "d=1"}
	for compacted := int64(5); compacted <= 9; compacted++ {
		result := resultFor(newStore().do(writes...).with(func(s *store) { s.compacted = compacted }))
		result.Last = newStore().do(writes...).database()
		var o evidence.OwnCode
		if err := OwnCode(&o, result); err != nil || o.At != 9 {
			t.Errorf("compacted at %d: got revision %d and %v, want revision 9", compacted, o.At, err)
		}
	}
}

func TestCompareFindsTheDeletionsThatABumpHasCompacted(t *testing.T) {
	for name, writes := range map[string][]string{"before the backup": nil, "during the backup": {"a=2", "x=1", "x", "b"}} {
		result := resultFor(newStore())
		old := newStore().do(writes...)
		lastRecord := int64(6)
		if writes == nil {
			result.Before = old.do("b").database()
			lastRecord = 5
		}
		result.After, result.Last, result.Restored = old.database(), old.database(), old.database()
		result.Restored.Revision, result.Restored.Compacted, result.Restored.History = lastRecord, lastRecord, streamOfValues[ledger.Record](nil)
		if err := OwnCode(new(evidence.OwnCode), result); err == nil {
			t.Errorf("%s: got no error for a database that is known to end too early", name)
		}
		result.Restored.MayEndLater = true
		var o evidence.OwnCode
		if err := OwnCode(&o, result); err != nil || o.At != old.revision {
			t.Errorf("%s: got revision %d and %v, want revision %d", name, o.At, err, old.revision)
		}
	}
}

func TestCompareNamesTheDifference(t *testing.T) {
	alarm := []ledger.Alarm{{Member: 1, Type: "NOSPACE"}}
	for want, restored := range map[string]*store{
		`"c" is missing`:                       newStore().do("c"),
		`"lock" is missing`:                    newStore().do("lock"), // its lease has not expired
		`"x" is unexpected`:                    newStore().do(laterWrites()...).do("x=1"),
		`"b" has a different value`:            newStore().do("b=2"),
		`"b" has mod revision 6 instead of 3`:  newStore().do("b=1"),
		`"c" has lost its lease`:               newStore().do("c=1"),
		`put of "a" at revision 6 is missing`:  newStore().expire().do(laterWrites()[1:]...),
		`"a" has version 2 instead of 3`:       newStore().expire().do(laterWrites()[1:]...).with(func(s *store) { s.compacted = 9 }),
		`change to "b" at revision 3 differs`:  newStore().with(func(s *store) { s.history[1].Digest = "2" }),
		`user "app" has a different password`:  newStore().with(func(s *store) { s.state.Auth.Users[0].Password = "second" }),
		`user "app" has the roles []`:          newStore().with(func(s *store) { s.state.Auth.Users[0].Roles = nil }),
		"authentication is turned on":          newStore().with(func(s *store) { s.state.Auth.Enabled = true }),
		"lease 0000000000000001 is missing":    newStore().with(func(s *store) { delete(s.leases, longLease) }),
		"lease 0000000000000009 is unexpected": newStore().with(func(s *store) { s.leases[9] = ledger.Lease{ID: 9, TTL: 60} }),
		"has the TTL 60s instead of 600s":      newStore().with(func(s *store) { s.leases[longLease] = ledger.Lease{ID: longLease, TTL: 60} }),
		"a NOSPACE alarm that the old cluster": newStore().with(func(s *store) { s.state.Alarms = alarm }),
	} {
		f := findingOf(t, OwnCode(new(evidence.OwnCode), resultFor(restored)))
		if f.Outcome != verdict.Damaged || !strings.Contains(f.Text, want) {
			t.Errorf("got %+v, want a failure with %q", f, want)
		}
	}
}

func TestCompareSaysThatDeltasHaveDroppedLeases(t *testing.T) {
	result := resultFor(newStore().do("d=1", "e=1", "f=1", "g=1", "h=1"))
	result.Last = newStore().do("d=1@1", "e=1@1", "f=1", "g=1", "h=1").database()
	const want = "Keys from the deltas have lost their leases (2)"
	if f := findingOf(t, OwnCode(new(evidence.OwnCode), result)); f.Outcome != verdict.Damaged || !strings.Contains(f.Text, want) {
		t.Errorf("got %+v, want a failure with %q", f, want)
	}
}

func TestCompareBlamesNothingThatAnUnknownHistoryCouldExplain(t *testing.T) {
	for name, c := range map[string]struct {
		restored *store
		want     verdict.Outcome
	}{
		"snapshot":         {newStore(), verdict.Intact},
		"deltas":           {newStore().do(laterWrites()...), verdict.Inconclusive},
		"later lease":      {newStore().with(func(s *store) { s.leases[9] = ledger.Lease{ID: 9, TTL: 60} }), verdict.Inconclusive},
		"later user":       {newStore().with(func(s *store) { s.state.Auth = ledger.Auth{Revision: 9} }), verdict.Inconclusive},
		"changed snapshot": {newStore().with(func(s *store) { delete(s.keys, "a") }), verdict.Damaged},
		"lost users":       {newStore().with(func(s *store) { s.state.Auth.Users = nil }), verdict.Damaged},
	} {
		r := resultFor(c.restored)
		r.Last = r.After
		r.Unknown = "no WAL is left"
		got := verdict.Intact
		if err := OwnCode(new(evidence.OwnCode), r); err != nil {
			got = findingOf(t, err).Outcome
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestCompareTellsDeltasFromALaterBackup(t *testing.T) {
	const first, second = 11, 12
	for name, c := range map[string]struct {
		granted, restored []int64 // the markers before the later backup, and in the data
		want              verdict.Outcome
	}{
		"deltas":                  {granted: []int64{first}, want: verdict.Intact},
		"deltas with every lease": {granted: []int64{first}, restored: []int64{first, second}, want: verdict.Intact},
		"later backup":            {granted: []int64{first}, restored: []int64{first}, want: verdict.Damaged},
		"no marker":               {want: verdict.Inconclusive},
	} {
		r := resultFor(newStore().do(laterWrites()...))
		r.Backup.Marker = first
		r.Others = []Backup{{Name: "b", From: 9, To: 9, IsLater: true, Markers: c.granted, Marker: second}}
		for _, id := range c.restored {
			r.Restored.Leases[id] = ledger.Lease{ID: id, TTL: 60}
			r.Grants = append(r.Grants, r.Restored.Leases[id])
		}
		got := verdict.Intact
		if err := OwnCode(new(evidence.OwnCode), r); err != nil {
			got = findingOf(t, err).Outcome
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestCompareMembersNamesTheDifference(t *testing.T) {
	for want, other := range map[string]*store{
		`"a" has a different value`:            newStore().do("a=2"),
		"lease 0000000000000009 is unexpected": newStore().with(func(s *store) { s.leases[9] = ledger.Lease{ID: 9, TTL: 60} }),
		`user "app" has a different password`:  newStore().with(func(s *store) { s.state.Auth.Users[0].Password = "second" }),
		"the revision is 7 instead of 5":       newStore().do("x=1", "x"),
	} {
		f := findingOf(t, OwnMembers(new(evidence.OwnCode), "m1", "m2", newStore().database(), other.database()))
		if f.Kind != verdict.Diverged || f.Member != "m2" || !strings.Contains(f.Text, want) {
			t.Errorf("got %+v, want a divergence of m2 with %q", f, want)
		}
	}
}

func TestCompareNamesALostCompaction(t *testing.T) {
	r := resultFor(newStore())
	r.Before = newStore().with(func(s *store) { s.compacted = 4 }).database()
	r.After = r.Before
	f := findingOf(t, OwnCode(new(evidence.OwnCode), r))
	if f.Kind != verdict.Outdated || !strings.Contains(f.Text, "compaction to revision 4") || strings.Contains(f.Text, "revision 5") {
		t.Errorf("got %+v, want an outdated backup that lacks the compaction, and no comparison of equal revisions", f)
	}
}

// The only key of the stale backup has been put again with the same value, as it would be by a restore that renumbers the keys.
func TestCompareTellsANearlyEmptyBackupFromRenumberedKeys(t *testing.T) {
	from := func(writes ...string) *store {
		return (&store{revision: EmptyStore, keys: map[ledger.Key]ledger.KeyValue{}}).do(writes...)
	}
	old := from("health=ok", "a=1", "health=ok", "b=1").database()
	for want, restored := range map[verdict.Kind]*store{
		verdict.Outdated:   from("health=ok"),
		verdict.NoEvidence: from("a=1", "b=1", "health=ok"),
		verdict.Missing:    from("a=1", "b=1"),
	} {
		r := OwnResult{Before: old, After: old, Last: old, Restored: restored.database()}
		if f := findingOf(t, OwnCode(new(evidence.OwnCode), r)); f.Kind != want {
			t.Errorf("got %+v, want %s", f, want)
		}
	}
}

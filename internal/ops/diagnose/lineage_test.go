package diagnose

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
)

// records returns a record for each letter, which is its value. A dash stands for a missing key.
func records(values string, modified int64) (list []record) {
	for i, value := range []byte(values) {
		list = append(list, record{key: string(rune('0' + i)), created: int64(2 + i), modified: modified, digest: [32]byte{value}})
		if value == '-' {
			list[i] = record{}
		}
	}
	return list
}

// resultOf names the result of a comparison.
func resultOf(l Lineage) string {
	switch {
	case l.Difference != "":
		return "different"
	case l.IsUndecided:
		return "undecided"
	case l.IsShared:
		return "shared"
	}
	return "no objection"
}

func TestJudgeKeys(t *testing.T) {
	later := func(values string) []record { return records(values, 20) }
	same := func(values string) []record { return records(values, 10) }
	at := func(values string) sample { return sample{revision: 10, keys: same(values)} }
	outvoted := at("abcd")
	outvoted.isOutvoted = true
	outvoted.isCurrent = true
	for name, c := range map[string]struct {
		own       sample
		now, then []record // then is nil after a compaction
		want      string
	}{
		"the same keys":                            {at("abcd"), same("abcd"), same("abcd"), "shared"},
		"keys that were deleted later":             {at("abcd"), same("----"), same("abcd"), "shared"},
		"one key that never existed":               {at("abcd"), same("abc-"), same("abc-"), "different"},
		"one other value":                          {at("abcd"), same("abcx"), same("abcx"), "different"},
		"the same values from other revisions":     {at("abcd"), records("abcd", 9), records("abcd", 9), "different"},
		"compacted, with one unchanged key":        {at("abcd"), same("a---"), nil, "shared"},
		"compacted, with one other value":          {at("abcd"), same("abcx"), nil, "different"},
		"compacted, with a key that it lacks":      {at("abc-"), same("abcd"), nil, "different"},
		"compacted, after every key was updated":   {at("abcd"), later("wxyz"), nil, "undecided"},
		"compacted, after every key was deleted":   {at("abcd"), same("----"), nil, "undecided"},
		"outvoted, with one wrong value":           {outvoted, same("abcx"), same("abcx"), "no objection"},
		"outvoted, with keys at earlier revisions": {outvoted, later("abcd"), same("abc-"), "no objection"},
		"outvoted, with nothing in common":         {outvoted, same("wxyz"), same("wxyz"), "different"},
		"outvoted, with a key of its own":          {outvoted, later("abc-"), nil, "different"},
	} {
		if got := judgeKeys(c.own, c.now, c.then); resultOf(got) != c.want {
			t.Errorf("%s: got %+v, want %s", name, got, c.want)
		}
	}
	for now, want := range map[string]string{"a---": "no objection", "wxyz": "no objection", "wxy-": "undecided"} {
		if got := judgeWAL(records("abcd", 0), later(now)); resultOf(got) != want {
			t.Errorf("a WAL and %s: got %+v, want %s", now, got, want)
		}
	}
}

func TestJudgePositions(t *testing.T) {
	for name, c := range map[string]struct {
		own, reached       position
		hasQuorum, differs bool
	}{
		"a revision for each entry":      {position{100, 110}, position{150, 160}, true, false},
		"one revision more than entries": {position{100, 110}, position{151, 160}, true, true},
		"a bump, and a shorter log":      {position{100, 110}, position{1_000_000_090, 9}, false, true},
		"an unknown index":               {position{100, 0}, position{1_000_000_090, 9}, true, false},
		"ahead of a quorum":              {position{100, 110}, position{99, 200}, true, true},
		"ahead of a member that lags":    {position{100, 110}, position{99, 109}, false, false},
		"ahead only in entries":          {position{100, 110}, position{100, 109}, false, false},
	} {
		if got := judgePositions(c.own, c.reached, c.hasQuorum); (got.Difference != "") != c.differs {
			t.Errorf("%s: got %+v, want a difference: %t", name, got, c.differs)
		}
	}
}

func TestSampleDatabaseHasOnlyLiveKeys(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucket([]byte("key"))
		for i, write := range []string{"kept", "deleted", "updated", "deleted t", "updated", ""} { // a bump's record has no key
			key, tombstone, _ := strings.Cut(write, " ")
			value, marshalErr := proto.Marshal(&mvccpb.KeyValue{Key: []byte(key), ModRevision: int64(i + 2)})
			err = errors.Join(err, marshalErr, bucket.Put(fmt.Appendf(nil, "%017d%s", i+2, tombstone), value))
		}
		return err
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	revisions := func(list []record) (all []int64) {
		for _, r := range list {
			all = append(all, r.modified)
		}
		return all
	}
	s := sampleDatabase(path)
	found, err := s.find(t.Context(), []record{{key: "kept"}, {key: "deleted"}, {key: "unknown"}, {key: "updated"}})
	if !slices.Equal(revisions(s.keys), []int64{6, 2}) || !slices.Equal(revisions(found), []int64{2, 0, 0, 6}) {
		t.Errorf("got the revisions %v and %v, and the error %v", revisions(s.keys), revisions(found), errors.Join(s.err, err))
	}
}

// TestNoStartWithoutAComparison has only cases in which no member is contacted.
func TestNoStartWithoutAComparison(t *testing.T) {
	locked := func(r *probe.Response) { r.NeedsLogin = true }
	unread := func(f *Facts) { f.Host.Data.sample = nil; f.Host.Data.Verified = false }
	onlyPeers := func(f *Facts) {
		f.run(false, nil, 2, 3)
		for _, id := range []int{2, 3} {
			f.Responses[entry(id).ClientURLs[0]] = probe.Response{Err: probe.ErrSilent}
		}
	}
	for name, c := range map[string]struct {
		arrange func(f *Facts)
		want    Condition
		says    string
	}{
		"no login":                     {func(f *Facts) { f.run(true, locked, 2, 3) }, Unknown, "--user"},
		"files that were not read":     {func(f *Facts) { f.run(true, nil, 2, 3); unread(f) }, Unknown, "start-etcd"},
		"the same without quorum":      {func(f *Facts) { f.run(false, nil, 2); unread(f) }, Unknown, "start-etcd"},
		"a database that was not read": {func(f *Facts) { f.run(true, nil, 2, 3); f.Host.Data.Verified = false }, Unknown, "--lost m1"},
		"a majority without clients":   {onlyPeers, Unknown, "client URL"},
		"a restore that awaits quorum": {func(f *Facts) { f.waiting(2, 7, 1_000_000_090) }, Split, "finish a restore"},
		"no cluster to compare with":   {unread, MembersDown, "Start it"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFacts()
			f.Host.Data.sample = &sample{}
			c.arrange(f)
			f.compareLineages(t.Context(), Options{})
			d := Decide(*f)
			starts := slices.ContainsFunc(d.Steps, func(s Step) bool { return !s.Alternative && strings.Contains(s.Script, "start-etcd") })
			if d.Condition != c.want || starts != (c.want == MembersDown) || !strings.Contains(textOf(d), c.says) {
				t.Errorf("got %s: %s\nwant %s with %q", d.Condition, textOf(d), c.want, c.says)
			}
		})
	}
}

func TestNoLossIsChosenForTheUser(t *testing.T) {
	lack := Lineage{Difference: "the other members lack keys"}
	farther := func(r *probe.Response) { r.Revision = 500 }
	stopped := func(f *Facts) { f.run(true, farther, 2, 3); f.Host.Data.Holds.Lineage = lack }
	outvoted := func(f *Facts) {
		f.run(true, nil, 1, 2, 3)
		f.Hashes = map[identity.MemberID]uint32{1: 1, 2: 2, 3: 2}
		f.Lineages = map[identity.MemberID]Lineage{1: lack}
	}
	otherIDs := func(r *probe.Response) { farther(r); r.Cluster = 8 }
	for name, c := range map[string]struct {
		arrange func(f *Facts)
		want    Condition
	}{
		"stopped":                {stopped, Inconsistent},
		"no key to compare":      {func(f *Facts) { stopped(f); f.Host.Data.Holds.Lineage = Lineage{IsUndecided: true} }, Inconsistent},
		"with a corrupt WAL":     {func(f *Facts) { stopped(f); f.Host.Data.Damage = "its WAL is corrupt" }, Inconsistent},
		"stopped with other IDs": {func(f *Facts) { stopped(f); f.run(true, otherIDs, 2, 3) }, Inconsistent},
		"outvoted":               {outvoted, Inconsistent},
		"hung": {func(f *Facts) {
			f.run(true, nil, 2, 3)
			f.Host.Data.Locked = true
			f.Lineages = map[identity.MemberID]Lineage{1: lack}
		}, Inconsistent},
		"running with other IDs": {func(f *Facts) { f.run(false, nil, 1); f.run(true, otherIDs, 2, 3) }, Inconsistent},
		"running alone":          {func(f *Facts) { f.run(true, alone, 1); f.run(true, nil, 2, 3) }, MemberLost},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFacts()
			c.arrange(f)
			d := Decide(*f)
			changesSomething := func(s Step) bool {
				return !s.Alternative && s.Script != "" && !strings.HasPrefix(s.Text, "Save the writes")
			}
			if d.Condition != c.want || slices.ContainsFunc(d.Steps, changesSomething) || stepWith(d, "--lost m1") < 0 ||
				stepWith(d, "} /data") < 0 || strings.Contains(d.Summary, "needs no restore") {
				t.Errorf("got %s: %s\nwant %s, and two choices that are commented out", d.Condition, textOf(d), c.want)
			}
			f.Lost = []string{"m1"}
			if d := Decide(*f); d.Condition != MemberLost || stepWith(d, "member.old-") < 0 {
				t.Errorf("got %s: %s\nwant the replacement that the user has chosen", d.Condition, textOf(d))
			}
		})
	}
	expectDiagnoses(t, map[string]outage{
		"from a different host": {func(f *Facts) {
			outvoted(f)
			f.Hashes = map[identity.MemberID]uint32{1: 1, 2: 2, 3: 1}
			f.Lineages = map[identity.MemberID]Lineage{2: lack}
		}, Inconsistent, "host of m2", "member remove|--lost"},
		"one against one": {func(f *Facts) {
			f.run(true, nil, 1, 2)
			f.Hashes = map[identity.MemberID]uint32{1: 1, 2: 2}
		}, Inconsistent, "} /data", "member remove"},
		"keys that could not be read": {
			func(f *Facts) { stopped(f); f.Host.Data.Holds.Lineage = Lineage{Err: context.DeadlineExceeded} }, Unknown, "compared", "Start it",
		},
		"a restart": {func(f *Facts) { f.run(true, nil, 2, 3); f.Host.Data.Locked = true }, Degraded, `"state": "ahead"`, "loses nothing"},
	})
}

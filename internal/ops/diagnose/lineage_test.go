package diagnose

import (
	"context"
	"slices"
	"strings"
	"testing"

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

func TestJudgeLineage(t *testing.T) {
	for name, c := range map[string]struct {
		now, then string // then is empty after a compaction
		lacks     bool
	}{
		"the same keys":                     {"abcd", "abcd", false},
		"keys that were deleted later":      {"----", "abcd", false},
		"keys at later revisions":           {"abcd", "abc-", false},
		"one corrupt value":                 {"abcx", "abcx", false},
		"one key that never existed":        {"abc-", "abc-", true},
		"the same keys with other values":   {"wxyz", "wxyz", true},
		"updates before a compaction":       {"wxyz", "", false},
		"deletions before a compaction":     {"ab--", "", false},
		"hardly any key after a compaction": {"a---", "", true},
	} {
		if got := judgeLineage(records("abcd", 10), records(c.now, 20), records(c.then, 10)); (got.Lack != "") != c.lacks {
			t.Errorf("%s: got %+v, want a lack: %t", name, got, c.lacks)
		}
	}
}

func TestNoLossIsChosenForTheUser(t *testing.T) {
	lack := Lineage{Lack: "the other members lack keys"}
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
			func(f *Facts) { stopped(f); f.Host.Data.Holds.Lineage = Lineage{Err: context.DeadlineExceeded} }, Unknown, "compared", "start-etcd",
		},
		"a restart": {func(f *Facts) { f.run(true, nil, 2, 3); f.Host.Data.Locked = true }, Degraded, `"state": "ahead"`, "loses nothing"},
	})
}

package model

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// checkRead compares the answer to a read with the keys at its revision. It is current unless the keys of that revision are not known any
// more.
func (j *judge) checkRead(r ledger.Read, current bool) {
	if r.Revision < r.Floor && !r.Serializable {
		j.found.add(verify.Violation{Kind: verify.Rewound, Member: r.Member, Revision: r.Revision},
			"%s answered a linearizable read at revision %d after a client was told of revision %d", r.Member, r.Revision, r.Floor)
	}
	if !current {
		return
	}
	if len(r.Later) == 0 {
		j.settle(r)
	}
	want, sure := j.answer(r, j.at)
	if !sure {
		j.result.Unjudged++
		return
	}
	j.result.Reads++
	if same(want, r) {
		return
	}
	found := verify.Violation{Kind: verify.WrongRead, Member: r.Member, Revision: r.At}
	switch at := j.asOf(r); {
	case r.Within && !r.Previous && j.was(r, r.At-1):
		j.found.add(found, "%s answered %s at revision %d with what was there before the transaction", r.Member, asked(r), r.At)
	case at > 0:
		found.Kind = verify.StaleRead
		j.found.add(found, "%s answered %s at revision %d with what was there at revision %d", r.Member, asked(r), r.At, at)
	default:
		j.found.add(found, "%s answered %s at revision %d wrongly: %s", r.Member, asked(r), r.At, difference(want, r))
	}
}

// answer computes the answer to a read at a revision, as server/etcdserver/txn/range.go does; sure is false if it depends on what is not
// known. Keys that the order of the request leaves equal come as in the answer.
func (m *model) answer(r ledger.Read, at int64) (want ledger.Read, sure bool) {
	sure = true
	var found []state
	for key, h := range m.keys {
		if !r.Covers(key) {
			continue
		}
		s, known := h.as(at), !h.vague
		if slices.Contains(r.Later, key) {
			s = h.as(at - 1)
			known = !s.passing && (known || s.from < h.states[len(h.states)-1].from)
		}
		sure = sure && known
		if s.pair.Mod == 0 {
			continue
		}
		want.Count++
		sure = sure && (s.pair.Create > 0 || r.Created == ledger.Bounds{})
		if r.Modified.Have(s.pair.Mod) && r.Created.Have(s.pair.Create) {
			found = append(found, s)
		}
	}
	if r.CountOnly {
		found = nil
	}
	sure = sure && sortStates(found, r)
	if r.End == ledger.FromKey { // the keys that follow the shared ones are not known
		sure = sure && int64(len(found)) >= r.Limit
		want.Count, want.More = max(want.Count, r.Count), r.More
	}
	if r.Limit > 0 && int64(len(found)) > r.Limit {
		found, want.More = found[:r.Limit], true
	}
	for _, s := range found {
		if r.KeysOnly { // etcd 3.7 leaves out the lease, too
			s.pair.Digest, s.pair.Lease = "", 0
		}
		want.Pairs = append(want.Pairs, s.pair)
	}
	return want, sure
}

// sortStates orders the keys as the request says; sure is false if a value is not known by which they are ordered.
func sortStates(found []state, r ledger.Read) (sure bool) {
	sure = true
	for _, s := range found {
		sure = sure && (r.SortBy != ledger.FieldValue || s.head != "") && (r.SortBy != ledger.FieldVersion || s.pair.Version > 0) &&
			(r.SortBy != ledger.FieldCreated || s.pair.Create > 0)
	}
	answered := func(key ledger.Key) int {
		return slices.IndexFunc(r.Pairs, func(p ledger.KeyValue) bool { return p.Key == key })
	}
	slices.SortFunc(found, func(a, b state) int {
		order := compareBy(r.SortBy, a, b)
		if r.Descending {
			order = -order
		}
		// One that is not in the answer has the place -1, and comes after the others.
		return cmp.Or(order, cmp.Compare(uint(answered(a.pair.Key)), uint(answered(b.pair.Key))), a.pair.Compare(b.pair))
	})
	return sure
}

func compareBy(field string, a, b state) int {
	switch field {
	case ledger.FieldVersion:
		return cmp.Compare(a.pair.Version, b.pair.Version)
	case ledger.FieldCreated:
		return cmp.Compare(a.pair.Create, b.pair.Create)
	case ledger.FieldModified:
		return cmp.Compare(a.pair.Mod, b.pair.Mod)
	case ledger.FieldValue:
		return cmp.Compare(a.head, b.head)
	default:
		return a.pair.Compare(b.pair)
	}
}

// as returns the key as it was at a revision.
func (h *history) as(at int64) state {
	for _, s := range slices.Backward(h.states) {
		if s.from <= at {
			return s
		}
	}
	return state{}
}

// was tells whether the answer would have been right at an older revision.
func (j *judge) was(r ledger.Read, at int64) bool {
	r.Later = nil
	want, _ := j.answer(r, at)
	return same(want, r)
}

// asOf returns an older revision at which the answer would have been right; 0 for none. With an order or bounds, that can be so by chance.
func (j *judge) asOf(r ledger.Read) (at int64) {
	if r.Bounded() || r.SortBy != "" || r.Descending {
		return 0
	}
	for _, h := range j.keys {
		for _, s := range h.states {
			if older := s.from - 1; older > at && older < r.At && j.was(r, older) {
				at = older
			}
		}
	}
	return at
}

func same(want, got ledger.Read) bool {
	return want.Count == got.Count && want.More == got.More && slices.EqualFunc(want.Pairs, got.Pairs, equal)
}

// equal compares two states of a key. What is 0 in the first one is not known.
func equal(want, got ledger.KeyValue) bool {
	if want.Version == 0 && want.Mod > 0 {
		got.Version, got.Create = 0, 0
	}
	return want == got
}

// asked names the request.
func asked(r ledger.Read) string {
	if r.Previous {
		return "the request for the previous value of " + target(r)
	}
	if r.Within {
		return "a read in a transaction of " + target(r)
	}
	return "a read of " + target(r)
}

// target names what was read.
func target(r ledger.Read) string {
	if r.End == "" {
		return fmt.Sprintf("%q", r.Key)
	}
	text := fmt.Sprintf("the keys from %q", r.Key)
	if r.Limit > 0 {
		text = fmt.Sprintf("the first %d keys from %q", r.Limit, r.Key)
	}
	if r.SortBy != "" || r.Descending {
		text += " by " + cmp.Or(r.SortBy, "key")
	}
	if r.Descending {
		text += ", greatest first"
	}
	for _, b := range []struct {
		name     string
		revision int64
	}{
		{"modified at or after", r.Modified.Min}, {"modified at or before", r.Modified.Max},
		{"created at or after", r.Created.Min}, {"created at or before", r.Created.Max},
	} {
		if b.revision > 0 {
			text += fmt.Sprintf(", %s revision %d", b.name, b.revision)
		}
	}
	return text
}

// difference describes the first difference between two answers.
func difference(want, got ledger.Read) string {
	switch {
	case want.Count != got.Count:
		return fmt.Sprintf("%d keys instead of %d", got.Count, want.Count)
	case want.More != got.More:
		return fmt.Sprintf("that there are more keys is said to be %t", got.More)
	}
	for i, p := range want.Pairs {
		if i == len(got.Pairs) {
			return fmt.Sprintf("%q is missing", p.Key)
		}
		g := got.Pairs[i]
		if g.Key != p.Key {
			return fmt.Sprintf("%q is in the place of %q", g.Key, p.Key)
		}
		if !equal(p, g) {
			return fmt.Sprintf("%q has version %d, created at revision %d and modified at %d, with lease %x, instead of %d, %d, %d and %x%s",
				p.Key, g.Version, g.Create, g.Mod, g.Lease, p.Version, p.Create, p.Mod, p.Lease, otherValue(p, g))
		}
	}
	return fmt.Sprintf("%d keys instead of %d", len(got.Pairs), len(want.Pairs))
}

func otherValue(want, got ledger.KeyValue) string {
	if want.Digest == got.Digest {
		return ""
	}
	return ", and another value"
}

package verify

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

// leftover is a revision of the history that no acknowledged write explains.
type leftover struct {
	Rev     int64
	Records []ledger.Record // by key
	KnownBy int64           // the revision existed at this time, in nanoseconds since 1970; 0 if no such time is known
	Gap     bool            // see hasGap
	Early   time.Duration   // it deletes the keys of a lease, at least this long before the lease may end; 0 if not
}

// anchor returns the put with the smallest key, which is the sort key of a leftover. Without any put it returns the first record.
func (l leftover) anchor() (a ledger.Record, puts bool) {
	for _, r := range l.Records {
		if !r.Delete {
			return r, true
		}
	}
	return l.Records[0], false
}

func leftoversByAnchor(a, b leftover) int {
	left, _ := a.anchor()
	right, _ := b.anchor()
	return cmp.Or(cmp.Compare(left.Key, right.Key), cmp.Compare(left.Digest, right.Digest), cmp.Compare(a.Rev, b.Rev))
}

// unexplained holds the leftovers by the next explanation to try.
type unexplained struct {
	puts       *ledger.Sorter[leftover] // with at least one put, by anchor
	tombstones *ledger.Sorter[leftover] // deletes only, by revision: possibly the expiry of a lease
	deletes    *ledger.Sorter[leftover] // deletes only, by anchor: not the expiry of a lease
	residue    *ledger.Sorter[leftover] // without explanation
}

func newRest(scratch ledger.Scratch) *unexplained {
	return &unexplained{
		puts:       ledger.NewSorter(leftoversByAnchor, scratch),
		tombstones: ledger.NewSorter(func(a, b leftover) int { return cmp.Compare(a.Rev, b.Rev) }, scratch),
		deletes:    ledger.NewSorter(leftoversByAnchor, scratch),
		residue:    ledger.NewSorter(leftoversByAnchor, scratch),
	}
}

func (r *unexplained) add(l leftover) {
	if _, puts := l.anchor(); puts {
		r.puts.Add(l)
		return
	}
	r.tombstones.Add(l)
}

// explainRest explains the leftovers by writes of unknown outcome and by expired leases, and reports the others.
func (j *judge) explainRest() error {
	for _, step := range []func() error{j.explainByExpiry, j.explainByPuts, j.explainByDeletes, j.reportResidue} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// explainByPuts matches leftovers with unknown writes of the same puts. The load writes every value only once, so at most one write should
// match, but the merge does not rely on it.
func (j *judge) explainByPuts() error {
	unknown := ledger.NewCursor(j.book.puts.Sorted())
	defer unknown.Stop()
	var near []write // unused unknown writes with the anchor of the current leftover
	var nearest ledger.Record
	for l, err := range j.rest.puts.Sorted() {
		if err != nil {
			return err
		}
		if a, _ := l.anchor(); near == nil || a.Key != nearest.Key || a.Digest != nearest.Digest {
			near, nearest = withAnchor(unknown, a), a
		}
		found := firstFit(near, l)
		if found < 0 {
			j.rest.residue.Add(l)
			continue
		}
		near = append(near[:found], near[found+1:]...)
		j.explainedByUnknown(l)
	}
	return unknown.Err
}

// withAnchor advances unknown to an anchor and returns all writes that have it.
func withAnchor(unknown *ledger.Cursor[write], a ledger.Record) []write {
	near := []write{}
	for ; unknown.OK; unknown.Advance() {
		c, _ := anchorOf(unknown.Head.Effects)
		switch cmp.Or(cmp.Compare(c.Key, a.Key), cmp.Compare(c.Digest, a.Digest)) {
		case 0:
			near = append(near, unknown.Head)
		case 1:
			return near
		}
	}
	return near
}

// firstFit returns the index of the first write that can have left these records at that revision, or -1.
func firstFit(writes []write, l leftover) int {
	for i, w := range writes {
		if w.Rev < l.Rev && explains(w.Effects, l.Records) {
			return i
		}
	}
	return -1
}

func (j *judge) explainedByUnknown(l leftover) {
	j.by.unknown++
	j.compared.Revisions++
	j.checkNumbers(l)
}

// checkNumbers reports a missing record of a revision. Other checks cannot miss it if it was a delete.
func (j *judge) checkNumbers(l leftover) {
	if l.Gap {
		j.notes.damaged(claimPrefix, Finding{Kind: Torn, Key: l.Records[0].Key, Revision: l.Rev},
			"the records of revision %d are not numbered from 0 without gaps: one is missing", l.Rev)
	}
}

// explainByDeletes matches leftovers that only delete with unknown writes that only delete. A tombstone does not name its write, so they
// are matched by key and count. A write can only explain revisions above those that its worker had seen before the call.
func (j *judge) explainByDeletes() error {
	unknown := ledger.NewCursor(j.book.deletes.Sorted())
	defer unknown.Stop()
	pool := deletePool{used: make(map[serial]options)}
	for l, err := range j.rest.deletes.Sorted() {
		if err != nil {
			return err
		}
		pool.moveTo(unknown, l)
		if pool.spend(l) {
			j.explainedByUnknown(l)
			continue
		}
		j.rest.residue.Add(l)
	}
	return unknown.Err
}

// serial identifies a write.
type serial struct {
	worker int
	seq    int64
}

// deletePool holds the unknown deletes of one key that can explain the current leftover.
type deletePool struct {
	key     ledger.Key
	singles int     // deletes of this key alone, which are interchangeable
	several []write // transactions that delete this key and others
	used    map[serial]options
}

// options are the transactions that can explain a leftover, those with the fewest changes first.
type options []serial

// moveTo adds the writes that can explain the leftover. Leftovers are sorted by key and revision.
func (p *deletePool) moveTo(unknown *ledger.Cursor[candidate], l leftover) {
	a, _ := l.anchor()
	if p.key != a.Key {
		p.key, p.singles, p.several = a.Key, 0, nil
	}
	unknown.Skip(func(c candidate) bool { return c.Key < a.Key })
	for ; unknown.OK && unknown.Head.Key == a.Key && unknown.Head.Write.Rev < l.Rev; unknown.Advance() {
		if w := unknown.Head.Write; len(w.Effects) == 1 {
			p.singles++
		} else {
			p.several = append(p.several, w)
		}
	}
}

// spend uses a write that explains the leftover. It returns false if there is none.
func (p *deletePool) spend(l leftover) bool {
	if len(l.Records) == 1 && p.singles > 0 {
		p.singles--
		return true
	}
	fitting := slices.DeleteFunc(slices.Clone(p.several), func(w write) bool { return !explains(w.Effects, l.Records) })
	slices.SortStableFunc(fitting, func(a, b write) int { return cmp.Compare(len(a.Effects), len(b.Effects)) })
	var fit options
	for _, w := range fitting {
		fit = append(fit, serial{w.Worker, w.Seq})
	}
	return p.assign(fit, make(map[serial]struct{}))
}

// assign uses one of the options. If all are used, it moves an earlier leftover to another of its options, so that the order of the
// leftovers does not matter.
func (p *deletePool) assign(fit options, asked map[serial]struct{}) bool {
	for _, s := range fit {
		if _, before := asked[s]; before {
			continue
		}
		asked[s] = struct{}{}
		if others, used := p.used[s]; !used || p.assign(others, asked) {
			p.used[s] = fit
			return true
		}
	}
	return false
}

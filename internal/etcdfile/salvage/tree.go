package salvage

import (
	"cmp"
	"iter"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
)

// maxTrees limits the trees of each file that are walked, because they share most of their pages.
const maxTrees = 32

// firstRevision is the revision of a cluster's first write.
const firstRevision = 2

// piece is a range of revisions with the leaf that has its records. The leaf may have more.
type piece struct {
	// from is included and to is not.
	from, to dbpages.Revision
	// leaf is zero for a hole.
	leaf leafID
}

func (p piece) isHole() bool { return p.leaf.file == nil }

// lastRevision returns the highest main revision in the range.
func (p piece) lastRevision() int64 {
	if p.to.Sub == 0 {
		return p.to.Main - 1
	}
	return p.to.Main
}

// draft is a tree that has been cut at an anchor, and whose keys have not been checked.
type draft struct {
	tree   dbpages.Tree
	pieces []piece
	// inline has the records instead if they are so few that the directory stores them.
	inline []dbpages.Record
	anchor mark
	// directory has the users, roles and members as of the anchor.
	directory *dbpages.Directory
	// floor is the revision after which none is missing.
	floor int64
}

func (d *draft) records() iter.Seq[dbpages.Record] {
	if len(d.pieces) == 0 {
		return slices.Values(d.inline)
	}
	return func(yield func(dbpages.Record) bool) {
		for _, p := range d.pieces {
			if p.isHole() {
				continue
			}
			for r := range p.leaf.file.Records(p.leaf.page) {
				if isWithin := !r.Before(p.from) && r.Before(p.to); isWithin && !yield(r) {
					return
				}
			}
		}
	}
}

// holes returns the revisions that may have lost records.
func (d *draft) holes() (ranges []holes.Range) {
	for _, p := range d.pieces {
		last := len(ranges) - 1
		switch {
		case !p.isHole():
		case last >= 0 && p.from.Main <= ranges[last].To+1:
			ranges[last].To = p.lastRevision()
		default:
			ranges = append(ranges, holes.Range{From: p.from.Main, To: p.lastRevision()})
		}
	}
	return ranges
}

func (d *draft) lostRevisions() (count int64) {
	for _, r := range d.holes() {
		count += r.To - r.From + 1
	}
	return count
}

// firstLeaf returns the position of the first piece that is no hole, or -1. The holes before it hide no change to any key of the draft.
func (d *draft) firstLeaf() int {
	return slices.IndexFunc(d.pieces, func(p piece) bool { return !p.isHole() })
}

// loseStart records that the revisions before the tree's first one may be missing.
func (d *draft) loseStart() {
	if start := (dbpages.Revision{Main: firstRevision}); start.Before(d.pieces[0].from) {
		d.pieces = slices.Insert(d.pieces, 0, piece{from: start, to: d.pieces[0].from})
	}
}

// cutAfter removes the revisions after one.
func (d *draft) cutAfter(revision int64) {
	end := dbpages.Revision{Main: revision + 1}
	d.pieces = slices.DeleteFunc(d.pieces, func(p piece) bool { return !p.from.Before(end) })
	if n := len(d.pieces); n > 0 {
		d.pieces[n-1].to = end
	}
}

// drafts returns the different drafts, those with the fewest lost revisions first. refusal says why the largest tree yields none.
func (e *evidence) drafts() (all []*draft, refusal error) {
	if len(e.marks) == 0 {
		return nil, unproven("no record has a value that exactly one entry of the WAL puts, so the Raft index is unknown")
	}
	trees := e.recentTrees()
	for _, t := range trees {
		d, err := e.draftOf(t, trees)
		if err != nil {
			refusal = cmp.Or(refusal, err)
		} else if !slices.ContainsFunc(all, func(other *draft) bool { return slices.Equal(other.pieces, d.pieces) }) {
			all = append(all, d)
		}
	}
	slices.SortStableFunc(all, func(a, b *draft) int { return cmp.Compare(a.lostRevisions(), b.lostRevisions()) })
	return all, cmp.Or(refusal, unproven("no page is the root of a recent tree"))
}

// recentTrees returns the largest trees that were written in the WAL's time and after the settled compaction. An older tree may have keys
// whose tombstones are in no page and in no entry.
func (e *evidence) recentTrees() (recent []dbpages.Tree) {
	since := max(e.marks.firstRevision(), e.marks.atOrBefore(e.settled.index).revision)
	for _, f := range e.files {
		trees := f.Trees()
		for _, d := range e.directories { // the root of a small tree is a leaf
			if t := f.Tree(d.KeyRoot); d.File == f && t.Height == 0 && t.Size > 0 {
				trees = append(trees, t)
			}
		}
		trees = slices.DeleteFunc(trees, func(t dbpages.Tree) bool { return newestIn(t) < since })
		recent = append(recent, trees[:min(len(trees), maxTrees)]...)
	}
	slices.SortStableFunc(recent, func(a, b dbpages.Tree) int { return cmp.Compare(b.Size, a.Size) })
	return recent
}

// newestIn returns the highest revision that a tree's pages mention.
func newestIn(t dbpages.Tree) (newest int64) {
	for s := range t.Between(t.NewestKey(), dbpages.End()) {
		newest = s.From.Main
		if !s.IsHole() {
			for r := range t.File.Records(s.Page) {
				newest = r.Main
			}
		}
	}
	return newest
}

// draftOf cuts a tree at the earliest anchor, so that etcd writes as many of the records again as it can.
func (e *evidence) draftOf(t dbpages.Tree, trees []dbpages.Tree) (*draft, error) {
	d := &draft{tree: t, floor: max(e.compacted.revision, firstRevision-1)}
	for s := range t.Spans() {
		if p, ok := e.pieceOf(t, s); ok {
			d.pieces = append(d.pieces, p)
		} else {
			d.pieces = append(d.pieces, e.borrow(p, trees)...)
		}
	}
	hasTallerTree := slices.ContainsFunc(trees, func(other dbpages.Tree) bool {
		return other.File == t.File && other.Height > t.Height && other.First.Before(t.First)
	})
	if hasTallerTree || t.First.Main > d.floor+1 {
		d.loseStart()
	}
	first := d.firstLeaf()
	if first < 0 {
		return nil, unproven("the tree has no intact leaf")
	}
	if first > 0 {
		d.floor = max(d.floor, d.pieces[first-1].lastRevision())
	}
	var err error
	if d.anchor, d.directory, err = e.findAnchor(d.floor); err != nil {
		return nil, err
	}
	d.cutAfter(d.anchor.revision)
	return d, e.checkSequence(d)
}

// pieceOf returns the piece for a span. ok is false if that is a hole.
func (e *evidence) pieceOf(t dbpages.Tree, s dbpages.Span) (p piece, ok bool) {
	p = piece{from: s.From, to: s.To}
	if leaf := (leafID{file: t.File, page: s.Page}); !s.IsHole() && !e.unsound[leaf] {
		p.leaf = leaf
	}
	return p, !p.isHole()
}

// borrow divides a hole into the ranges that other trees have, which may be other members', and those that remain holes.
func (e *evidence) borrow(hole piece, trees []dbpages.Tree) (pieces []piece) {
	var offers []piece
	for _, t := range trees {
		for s := range t.Between(hole.from, hole.to) {
			p, ok := e.pieceOf(t, s)
			if ok && s.To == dbpages.End() { // nothing shows how far a last leaf was to reach
				for r := range t.File.Records(s.Page) {
					p.to = dbpages.Revision{Main: r.Main, Sub: r.Sub + 1}
				}
			}
			if ok {
				offers = append(offers, p)
			}
		}
	}
	slices.SortStableFunc(offers, func(a, b piece) int { return a.from.Compare(b.from) })
	at := hole.from
	for _, offer := range offers {
		if at.Before(offer.from) {
			pieces = append(pieces, piece{from: at, to: offer.from})
			at = offer.from
		}
		if hole.to.Before(offer.to) {
			offer.to = hole.to
		}
		if at.Before(offer.to) {
			pieces = append(pieces, piece{from: at, to: offer.to, leaf: offer.leaf})
			at = offer.to
		}
	}
	if at.Before(hole.to) {
		pieces = append(pieces, piece{from: at, to: hole.to})
	}
	return pieces
}

// checkSequence returns an error unless the draft has every record after its floor, up to and including all of the anchor's.
func (e *evidence) checkSequence(d *draft) error {
	lost := func(revision int64) error { return unproven("the page with revision %d is lost", revision) }
	recent := draft{}
	for _, p := range d.pieces {
		switch {
		case p.lastRevision() < min(d.floor+1, d.anchor.revision):
		case p.isHole():
			return lost(max(p.from.Main, d.floor))
		default:
			recent.pieces = append(recent.pieces, p)
		}
	}
	var last dbpages.Revision
	for r := range recent.records() {
		if r.Main > d.floor && !follows(r.Revision, last, d.floor) {
			return lost(max(last.Main, d.floor) + 1)
		}
		last = r.Revision
	}
	anchorEnd := e.copies[len(e.copies)-len(e.copiesAfter(d.anchor.revision))-1]
	if last != anchorEnd.Revision {
		return lost(min(max(last.Main, d.floor)+1, d.anchor.revision))
	}
	return nil
}

// follows reports whether no record is missing between a record above the floor and the previous one.
func follows(r, previous dbpages.Revision, floor int64) bool {
	return r == dbpages.Revision{Main: max(previous.Main, floor) + 1} || r == dbpages.Revision{Main: previous.Main, Sub: previous.Sub + 1}
}

// Package salvage finds, in the pages of corrupt databases, an earlier state that the WAL continues.
//
// bbolt never overwrites a page that is in use, so lost writes usually leave older versions of the tree of records in free pages. Above the
// last compaction, every revision exists and the WAL can rebuild it. Below, revisions are sparse, and only a tree shows that none is
// missing. One tree that is intact up to the compaction is therefore as good as a backup. It must pass these steps:
//
//  1. Its pages fit together (package dbpages), and nothing speaks against its records (evidence.go, tree.go).
//  2. It is cut at an anchor: a record that only one entry can have written, which gives it a Raft index (history.go, marks.go).
//  3. No other page shows that it is a subtree or is outdated (keys.go), and no entry up to the anchor contradicts it (requests.go).
//  4. The users, roles, members and leases at the anchor are known (buckets.go).
//  5. A real etcd applies the later entries, and writes the same records as the files have (Base.Compare).
//
// Leaves are never united without a tree, because that brings deleted keys back. The package only reads its inputs.
package salvage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcd/holes"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
)

// ErrUnproven means that the files have no state that is provably right.
var ErrUnproven = errors.New("the remaining pages prove no earlier state")

func unproven(why string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUnproven, fmt.Sprintf(why, args...))
}

// Log is a sequence of Raft entries without gaps.
type Log struct {
	// First and Last are the indexes at its ends. The entries after Committed may have been discarded.
	First, Committed, Last uint64
	// Each calls visit for every entry, in order.
	Each func(visit func(wal.Entry) error) error
	// Term returns the term of an entry.
	Term func(index uint64) uint64
}

// Base is a database as of one entry. It refers to the files' pages, so they must stay open.
type Base struct {
	// File is the file that has the tree.
	File *dbpages.File
	// Index and Revision are the anchor's.
	Index    uint64
	Revision int64
	// Buckets holds the content of every bucket but "key".
	Buckets map[string][]dbpages.Pair
	// HasLostLeases is set if some leases may have GuessedTTL, and if leases without keys may be missing.
	HasLostLeases bool
	// MayHaveDeletedKeys is set if the WAL is too short to show that an interrupted compaction has left no deleted key behind.
	MayHaveDeletedKeys bool
	// NewestRevision is the highest revision in any page.
	NewestRevision int64

	// Holes lists the revisions whose records are lost. All other keys are current.
	Holes []holes.Range
	// Placeholders stand in for lost keys, so that the entries that change those keys have their original effect. They must be added to
	// the records, and removed from the result.
	Placeholders []dbpages.Pair
	// Unconfirmed is the index of the first entry whose effect depends on lost keys and is not in any page, or 0.
	Unconfirmed uint64

	evidence *evidence
	draft    *draft
}

// EachRecord calls visit for the elements of the bucket "key", in order. The caller should use dbpages.Guard.
func (b *Base) EachRecord(visit func(dbpages.Pair) error) error {
	for r := range b.draft.records() {
		if err := visit(r.Stored); err != nil {
			return err
		}
	}
	return nil
}

// maxProofs limits the trees whose keys are checked, because each takes a pass over the records and over the WAL.
const maxProofs = 8

// Prove returns the base that lacks the fewest revisions. The files must be from members of the log's cluster. The proof is complete only
// once Base.Compare has accepted the replay.
func Prove(ctx context.Context, files []*dbpages.File, log Log) (best *Base, err error) {
	err = dbpages.Guard(func() error {
		e, err := gather(ctx, files, log)
		if err != nil {
			return err
		}
		drafts, refusal := e.drafts()
		var firstRefusal error
		for _, d := range drafts[:min(len(drafts), maxProofs)] {
			if best != nil && best.draft.lostRevisions() <= d.lostRevisions() {
				break
			}
			b, err := e.prove(ctx, d)
			switch {
			case errors.Is(err, ErrUnproven):
				firstRefusal = cmp.Or(firstRefusal, err)
			case err != nil:
				return err
			case best == nil || d.lostRevisions() < best.draft.lostRevisions():
				best = b
			}
		}
		if best == nil {
			return cmp.Or(firstRefusal, refusal)
		}
		return nil
	})
	return best, err
}

// prove checks a draft's keys, and completes it. It adds a hole to a draft that may be a subtree.
func (e *evidence) prove(ctx context.Context, d *draft) (*Base, error) {
	keys := e.readKeys(d)
	if e.hasOlderKey(d, keys) {
		d.loseStart()
	}
	if e.hasNewerRecord(d, keys) {
		return nil, unproven("a different page has a later change to one of the tree's keys")
	}
	if err := e.checkUnloggedCompaction(d, keys); err != nil {
		return nil, err
	}
	c, err := e.findContradictions(ctx, d, keys, d.anchor.index)
	if err != nil {
		return nil, err
	}
	if index := cmp.Or(c.certain, c.compacted); index > 0 {
		return nil, unproven("the tree lacks the effect of entry %d", index)
	}
	b := e.newBase(d, keys)
	if b.Holes = d.holes(); len(b.Holes) > 0 {
		err = e.bridgeHoles(ctx, b, keys)
	}
	return b, err
}

func (e *evidence) newBase(d *draft, keys *keyspace) *Base {
	b := &Base{File: d.tree.File, Index: d.anchor.index, Revision: d.anchor.revision, NewestRevision: e.newest, evidence: e, draft: d}
	b.MayHaveDeletedKeys = e.hasUnloggedCompaction(keys)
	e.fillBuckets(b, keys)
	return b
}

// Replayed is the database that etcd has made of a base.
type Replayed struct {
	// Index is that of the last entry that was applied, and Revision is the database's.
	Index    uint64
	Revision int64
	// Get returns an element of the bucket "key", or nil.
	Get func(key []byte) []byte
}

// Compare returns an error wrapping ErrUnproven unless the replay has written every record that the files have for its revisions.
func (b *Base) Compare(r Replayed) error {
	const cause = "etcd may have run on the corrupt file, or a request may have depended on a lost key"
	e := b.evidence
	if m := e.marks.atOrBefore(r.Index); m.revision > r.Revision {
		return unproven("entry %d created revision %d, but the replay ends at revision %d. %s", m.index, m.revision, r.Revision, cause)
	}
	var compacted int64
	for _, c := range e.history.compactions {
		if c.index <= r.Index && c.revision <= r.Revision {
			compacted = max(compacted, c.revision)
		}
	}
	for _, c := range e.copiesAfter(b.Revision) {
		if c.Main > r.Revision || c.isSuspect {
			continue
		}
		key := encodeRevision(c.Revision, c.isTombstone)
		value := r.Get(key)
		if isCompacted := value == nil && c.Main <= compacted; !isCompacted && e.digest(key, value) != c.digest {
			return unproven("the WAL yields a different revision %d than the file has. %s", c.Main, cause)
		}
	}
	return nil
}

// copiesAfter returns the copies of the revisions after one.
func (e *evidence) copiesAfter(revision int64) []recordCopy {
	i, _ := slices.BinarySearchFunc(e.copies, revision+1, func(c recordCopy, main int64) int { return cmp.Compare(c.Main, main) })
	return e.copies[i:]
}

package replay

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// link is a range of entries that is read from one WAL.
type link struct {
	source      *source
	first, last uint64
}

// chain is the sequence of entries that follows a base.
type chain struct {
	// committed has the entries that are known to be committed, and tail those that follow them in the most up-to-date log.
	committed []link
	tail      []link
	// stop is why the chain ends although the sources show that the log continued, or nil.
	stop error
	// doubt is why the sources do not prove that the chain has every acknowledged write. It is empty if they do.
	doubt string
}

// each calls visit for the entries of the links.
func each(links []link, visit func(wal.Entry) error) error {
	for _, l := range links {
		if err := l.source.Read(l.first, l.last, visit); err != nil {
			return err
		}
	}
	return nil
}

// reconcile checks that the WALs have one history, and shares their knowledge of what is committed.
func reconcile(sources []*source) error {
	for hasLearned := true; hasLearned; { // what one log has learned may help a third
		hasLearned = shareCommits(sources)
	}
	for i, a := range sources {
		for _, b := range sources[:i] {
			sharesEntries, err := compare(a, b)
			if err != nil {
				return err
			}
			if sharesEntries {
				a.related = append(a.related, b)
				b.related = append(b.related, a)
			}
		}
	}
	return nil
}

// shareCommits raises each WAL's commit index to what any other WAL proves, and reports whether one has changed.
func shareCommits(sources []*source) (hasChanged bool) {
	for _, a := range sources {
		for _, b := range sources {
			if index := a.lastCommittedIn(b); index > a.Commit {
				a.Commit = index
				hasChanged = true
			}
		}
	}
	return hasChanged
}

// lastCommittedIn returns the index of the WAL's last entry that another WAL has committed, or 0.
func (s *source) lastCommittedIn(other *source) (last uint64) {
	for _, index := range append(slices.Concat(s.Ends(), other.Ends()), other.Commit) {
		if term := s.Term(index); index <= other.Commit && term != 0 && term == other.Term(index) {
			last = max(last, index)
		}
	}
	return last
}

// compare returns an error wrapping ErrForeign if two WALs cannot belong to the same cluster. Equal IDs do not prove that they do, because
// members that start without their data get the same IDs again.
func compare(a, b *source) (sharesEntries bool, err error) {
	differ := func(why string, args ...any) error {
		return problem.Next(fmt.Errorf("%w: %s and %s %s", ErrForeign, shell.Path(b.name), shell.Path(a.name), fmt.Sprintf(why, args...)),
			"Remove the one that does not belong to the backup's cluster")
	}
	if a.Cluster != b.Cluster && a.Cluster != 0 && b.Cluster != 0 {
		return false, differ("are from the clusters %s and %s", b.Cluster, a.Cluster)
	}
	var common uint64 // the last entry that both have
	for _, index := range append(slices.Concat(a.Ends(), b.Ends()), min(a.Commit, b.Commit)) {
		termA, termB := a.Term(index), b.Term(index)
		bothHaveCommitted := termA != 0 && termB != 0 && index <= min(a.Commit, b.Commit)
		if bothHaveCommitted && termA != termB {
			return false, differ("have committed different entries at index %d", index)
		}
		if termA == termB && a.NextFrom(index) == index && b.NextFrom(index) == index {
			common = max(common, index)
		}
	}
	if a.Term(common) <= 1 { // the entries that a member writes by itself when it is created
		return false, nil
	}
	const sample = 16 // the last entries may be empty
	first := common - min(common-1, sample)
	data := map[uint64][]byte{}
	if err := a.Read(first, common, func(e wal.Entry) error { data[e.Index] = bytes.Clone(e.Data); return nil }); err != nil {
		return false, err
	}
	return true, b.Read(first, common, func(e wal.Entry) error {
		if other, exists := data[e.Index]; exists && e.Term > 1 && !bytes.Equal(other, e.Data) {
			return differ("have different entries at index %d", e.Index)
		}
		return nil
	})
}

// buildChain returns the entries that follow a position. The sources must have been reconciled. It does no I/O.
func buildChain(start wal.Position, sources []*source) (c chain) {
	end := start.Index
	term := start.Term
	for {
		i := slices.IndexFunc(sources, func(s *source) bool { return s.Commit > end && s.NextFrom(end+1) == end+1 })
		if i < 0 {
			break
		}
		_, last := sources[i].Span(end + 1)
		c.committed = append(c.committed, link{source: sources[i], first: end + 1, last: min(last, sources[i].Commit)})
		end = min(last, sources[i].Commit)
		term = sources[i].Term(end)
	}
	if stop := findStop(end, sources); stop != nil {
		c.stopWith(stop)
		return c
	}
	// Only a log with an intact end can be compared with the others. findStop has ensured that there is one.
	var newest *source
	for _, s := range sources {
		if !s.EndIsDamaged() && (newest == nil || s.Last().After(newest.Last())) {
			newest = s
		}
	}
	if _, last := newest.Span(end + 1); last > 0 && (term == 0 || newest.Term(end) == term) {
		c.tail = []link{{source: newest, first: end + 1, last: last}}
		end = last
	}
	if end != newest.Last().Index {
		c.doubt = "no undamaged WAL ends with the last entry"
	}
	return c
}

// stopWith records that the log continued after the committed entries.
func (c *chain) stopWith(reason error) {
	c.stop = reason
	c.tail = nil
	c.doubt = "the log may continue after the last entry that could be read"
}

// length returns the number of entries.
func (c chain) length() int { return count(c.committed) + count(c.tail) }

func count(links []link) (entries int) {
	for _, l := range links {
		entries += int(l.last - l.first + 1)
	}
	return entries
}

// changes returns the entries that change the membership.
func (c chain) changes() (changes []wal.Entry) {
	for _, l := range slices.Concat(c.committed, c.tail) {
		for _, e := range l.source.Changes {
			if e.Index >= l.first && e.Index <= l.last {
				changes = append(changes, e)
			}
		}
	}
	return changes
}

// findStop returns why the log cannot be read beyond the index end, if there is evidence that it continued.
func findStop(end uint64, sources []*source) error {
	if len(sources) == 0 {
		return problem.Next(fmt.Errorf("%w next to the database", ErrNoWAL), "If etcd has a separate --wal-dir, add that directory")
	}
	var committed, resumes uint64 // resumes is the first entry after the gap
	for _, s := range sources {
		committed = max(committed, s.Commit)
		next := s.NextFrom(end + 1)
		if isCommitted := next > 0 && next <= s.Commit; isCommitted && (resumes == 0 || next < resumes) {
			resumes = next
		}
	}
	for _, s := range sources {
		covered := slices.ContainsFunc(sources, func(other *source) bool { return !other.EndIsDamaged() && !s.Last().After(other.Last()) })
		for _, d := range s.Damage {
			causesGap := committed > end && d.Next > end+1 && s.First() <= end+1
			mayHideEnd := d.Next == 0 || d.Next > s.Commit
			if causesGap || mayHideEnd && !covered {
				return problem.Next(fmt.Errorf("%w: %s cannot be read at offset %d, and no other WAL has the entries after index %d",
					ErrCorrupt, shell.Path(s.nameOf(d.File)), d.Offset, end), "Add another member's WAL")
			}
		}
	}
	if committed <= end {
		return nil
	}
	if resumes == 0 {
		resumes = committed + 1
	}
	return problem.Next(fmt.Errorf("%w: no WAL has the entries %d to %d", ErrGap, end+1, resumes-1),
		"Add a member's WAL that has them, or use a backup whose Raft index is at least %d, which `etcd-drill inspect -w json` shows as "+
			"raftIndex", resumes-1)
}

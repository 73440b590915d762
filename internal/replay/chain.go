package replay

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/internal/wal"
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
	for range 2 { // what one log has learned may help a third
		for _, a := range sources {
			for _, b := range sources {
				for _, index := range append(slices.Concat(a.Ends(), b.Ends()), b.Commit) {
					if term := a.Term(index); index <= b.Commit && term != 0 && term == b.Term(index) {
						a.Commit = max(a.Commit, index)
					}
				}
			}
		}
	}
	for i, a := range sources {
		for _, b := range sources[:i] {
			if err := compare(a, b); err != nil {
				return err
			}
		}
	}
	return nil
}

// compare returns an error wrapping ErrForeign if two WALs cannot belong to the same cluster. Equal IDs do not prove that they do, because
// members that start without their data get the same IDs again.
func compare(a, b *source) error {
	differ := func(why string, args ...any) error {
		return fmt.Errorf("%w: %s and %s %s. Remove the one that does not belong to the backup's cluster",
			ErrForeign, shell.Path(b.name), shell.Path(a.name), fmt.Sprintf(why, args...))
	}
	if a.Cluster != b.Cluster && a.Cluster != 0 && b.Cluster != 0 {
		return differ("are from the clusters %s and %s", b.Cluster, a.Cluster)
	}
	var common uint64 // the last entry that both have
	for _, index := range append(slices.Concat(a.Ends(), b.Ends()), min(a.Commit, b.Commit)) {
		termA, termB := a.Term(index), b.Term(index)
		if termA != 0 && termB != 0 && termA != termB && index <= min(a.Commit, b.Commit) {
			return differ("have committed different entries at index %d", index)
		}
		if termA == termB && a.NextFrom(index) == index && b.NextFrom(index) == index {
			common = max(common, index)
		}
	}
	if a.Term(common) <= 1 { // the entries that a member writes by itself when it is created
		return nil
	}
	const sample = 16 // the last entries may be empty
	first := common - min(common-1, sample)
	data := map[uint64][]byte{}
	if err := a.Read(first, common, func(e wal.Entry) error { data[e.Index] = bytes.Clone(e.Data); return nil }); err != nil {
		return err
	}
	a.related = append(a.related, b)
	b.related = append(b.related, a)
	return b.Read(first, common, func(e wal.Entry) error {
		if other, exists := data[e.Index]; exists && e.Term > 1 && !bytes.Equal(other, e.Data) {
			return differ("have different entries at index %d", e.Index)
		}
		return nil
	})
}

// buildChain returns the entries that follow the base. The sources must have been reconciled.
func buildChain(b *base, sources []*source) (c chain, err error) {
	end := b.position.Index
	for {
		i := slices.IndexFunc(sources, func(s *source) bool { return s.Commit > end && s.NextFrom(end+1) == end+1 })
		if i < 0 {
			break
		}
		_, last := sources[i].Span(end + 1)
		c.committed = append(c.committed, link{source: sources[i], first: end + 1, last: min(last, sources[i].Commit)})
		end = min(last, sources[i].Commit)
	}
	term := b.position.Term
	if n := len(c.committed); n > 0 {
		term = c.committed[n-1].source.Term(end)
	}
	if c.stop = findStop(end, sources); c.stop != nil {
		c.doubt = "the log continues after the last entry that could be read"
		return c, nil //nolint:nilerr // the entries before it can still be applied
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
		return c, nil
	}
	c.doubt, err = c.findDoubt(b, sources)
	return c, err
}

// findStop returns why the log cannot be read beyond the index end, if there is evidence that it continued.
func findStop(end uint64, sources []*source) error {
	var committed, resumes uint64 // resumes is the first entry after the gap
	for _, s := range sources {
		committed = max(committed, s.Commit)
		if next := s.NextFrom(end + 1); next > 0 && next <= s.Commit && (resumes == 0 || next < resumes) {
			resumes = next
		}
	}
	for _, s := range sources {
		covered := slices.ContainsFunc(sources, func(other *source) bool { return !other.EndIsDamaged() && !s.Last().After(other.Last()) })
		for _, d := range s.Damage {
			causesGap := committed > end && d.Next > end+1 && s.First() <= end+1
			if causesGap || (d.Next == 0 || d.Next > s.Commit) && !covered {
				return fmt.Errorf("%w: %s cannot be read at offset %d, and no other WAL has the entries after index %d. "+
					"Add another member's WAL", ErrCorrupt, shell.Path(s.nameOf(d.File)), d.Offset, end)
			}
		}
	}
	if committed <= end {
		return nil
	}
	if resumes == 0 {
		resumes = committed + 1
	}
	return fmt.Errorf("%w: no WAL has the entries %d to %d. Add a member's WAL that has them, or use a backup whose Raft index is at least "+
		"%[3]d, which `etcd-drill inspect -w json` shows as raftIndex", ErrGap, end+1, resumes-1)
}

// findDoubt checks that a majority of the voters have stopped and have intact WALs. The most up-to-date of their logs then has every
// acknowledged write, and the cluster cannot have committed anything else. That must hold for each membership that may have been in effect
// since the last entry that is known to be committed. It returns "" if it does.
func (c chain) findDoubt(b *base, sources []*source) (string, error) {
	cl := b.cluster.clone()
	memberships := [][]identity.MemberID{cl.ids(false)}
	track := func(isCommitted bool) func(wal.Entry) error {
		return func(e wal.Entry) error {
			if isCommitted { // a change takes effect only when it is applied, so the previous membership counts until the next entry
				memberships = memberships[len(memberships)-1:]
			}
			if e.Type == wal.EntryConfChange {
				cl.apply(e)
				memberships = append(memberships, cl.ids(false))
			}
			return nil
		}
	}
	if err := errors.Join(each(c.committed, track(true)), each(c.tail, track(false))); err != nil {
		return "", err
	}
	for _, voters := range memberships {
		witnesses := map[identity.MemberID]bool{}
		var excluded []string
		for _, s := range sources {
			if why := s.whyNoWitness(b, voters); why == "" {
				witnesses[s.Member] = true
			} else {
				excluded = append(excluded, shell.Path(s.name)+" "+why)
			}
		}
		if needed := len(voters)/2 + 1; len(witnesses) < needed {
			doubt := fmt.Sprintf("that needs intact WALs from %d of the %s, all stopped, but the sources have %d",
				needed, english.Plural(len(voters), "voting member", ""), len(witnesses))
			if len(excluded) > 0 {
				doubt += " (" + strings.Join(excluded, "; ") + ")"
			}
			return doubt, nil
		}
	}
	return "", nil
}

// whyNoWitness returns why the WAL does not count toward a majority of the voters, or "".
func (s *source) whyNoWitness(b *base, voters []identity.MemberID) string {
	reachesBase := func(s *source) bool { return s.Last().Index >= b.position.Index && s.Last().Term > 1 }
	switch {
	case !slices.Contains(voters, s.Member):
		return "is not from a voting member"
	case s.Running:
		return "belongs to a running member"
	case s.EndIsDamaged():
		return "is corrupt"
	case s.MayContinue:
		return "may lack its last file"
	case !reachesBase(s) && !slices.ContainsFunc(s.related, reachesBase):
		return "may be from a member that has started without its data"
	}
	return ""
}

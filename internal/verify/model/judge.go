package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Judge compares what the clients of a cluster were told with the ledger of their writes. The entries are in the order in which they were
// written. Nothing is found if the clients have not begun; otherwise the first breach of each kind and member is. Large streams are sorted
// in the scratch space.
//
// Revisions that no acknowledged write owns belong to writes without an answer, to leases that ended, or to others. Their changes are
// taken from what the watches were told.
func Judge(entries ledger.Stream[ledger.Entry], answers ledger.ClientHistory, scratch ledger.Scratch) (verify.Clients, error) {
	if answers.Begin.Revision == 0 {
		return verify.Clients{}, nil
	}
	steps, err := sortSteps(entries, scratch)
	if err != nil {
		return verify.Clients{}, fmt.Errorf("judge clients: %w", err)
	}
	j := &judge{
		model: newModel(answers.Begin), leases: map[int64]*lease{}, left: map[ledger.Key]left{}, previous: previous{}, waiting: answers.Watches,
	}
	err = j.walk(follow(steps, func(s step) int64 { return s.At }),
		follow(answers.Told, func(t ledger.WatchEvent) int64 { return t.Record.Rev }),
		follow(answers.Reads, func(r ledger.Read) int64 { return r.At }))
	if err != nil {
		return verify.Clients{}, fmt.Errorf("judge clients: %w", err)
	}
	j.concludeLeft()
	j.concludePrevious()
	for _, w := range answers.Watches {
		j.checkOrder(w)
	}
	j.checkSilence(answers.Watches)
	j.result.Watches, j.result.Breaches = len(answers.Watches), j.found.all()
	return j.result, nil
}

type judge struct {
	*model
	found    breaches
	result   verify.Clients
	leases   map[int64]*lease
	left     map[ledger.Key]left
	previous previous
	deletes  []ledger.Entry // of shared keys, without an answer
	misled   bool           // a watch was told something wrong, so that none is believed where no write was acknowledged
	waiting  []ledger.Watch // that begin later, by From
	active   []ledger.Watch // that cover the current revision
}

// step is an entry of the ledger at the revision of its answer. One without an answer comes after all answers that its worker had before.
type step struct {
	At    int64
	Entry ledger.Entry
}

func (s step) owns() bool { return s.Entry.Outcome == ledger.Acknowledged && s.Entry.Owns }

func sortSteps(entries ledger.Stream[ledger.Entry], scratch ledger.Scratch) (ledger.Stream[step], error) {
	sorter := ledger.NewSorter(func(a, b step) int { return cmp.Compare(a.At, b.At) }, scratch)
	seen := map[int]int64{}
	for e, err := range entries {
		if err != nil {
			return nil, err
		}
		if e.Outcome == ledger.Refused {
			continue
		}
		seen[e.Worker] = max(seen[e.Worker], e.Revision)
		sorter.Add(step{At: seen[e.Worker], Entry: e})
	}
	return sorter.Sorted(), nil
}

// walk moves from one revision to the next of which anybody knows something.
func (j *judge) walk(steps *follower[step], told *follower[ledger.WatchEvent], reads *follower[ledger.Read]) error {
	defer steps.Stop()
	defer told.Stop()
	defer reads.Stop()
	for {
		next := min(steps.due(), told.due(), reads.due())
		if next == math.MaxInt64 {
			return cmp.Or(steps.Err, told.Err, reads.Err)
		}
		if next > j.at+1 {
			j.doubt()
		}
		now, heard, read := steps.at(next), told.at(next), reads.at(next)
		j.result.Events += int64(len(heard))
		if next > j.at {
			j.at = next
			j.advance(now, heard)
		}
		for _, s := range now {
			j.checkFloor(s)
			j.note(s)
		}
		for _, r := range read {
			j.checkRead(r, next == j.at)
		}
	}
}

// advance makes the changes of the next revision and compares them with what the watches were told.
func (j *judge) advance(steps []step, told []ledger.WatchEvent) {
	before := map[ledger.Key]ledger.KeyValue{}
	for key, h := range j.keys {
		if !h.vague {
			before[key] = h.now()
		}
	}
	j.cover()
	owner := slices.IndexFunc(steps, step.owns)
	var changes []ledger.Record
	var by ledger.Entry
	switch {
	case owner >= 0:
		by = steps[owner].Entry
		j.checkBranch(by)
		changes = recordsOf(by)
		if by.Prefix != "" {
			changes = j.expect(deletedIn(changes, by.Prefix), changes, told, fmt.Sprintf("the delete of all keys with the prefix %q", by.Prefix))
		}
		for _, s := range steps[owner+1:] {
			if s.owns() {
				j.found.add(verify.Violation{Kind: verify.Lost, Revision: j.at}, "%s and %s were both acknowledged at revision %d: one of them is lost",
					nameOf(by), nameOf(s.Entry), j.at)
			}
		}
	case len(told) > 0 && !j.misled && slices.ContainsFunc(j.active, complete):
		changes = union(j.bestFirst(told))
		if id := j.leaseEnd(steps, changes, told); id != 0 {
			keys, _ := j.attached(id)
			changes = j.expect(keys, changes, told, fmt.Sprintf("the end of lease %016x", id))
		}
	default:
		j.doubt()
		return
	}
	j.checkWatches(j.apply(changes, by), told, before)
}

// recordsOf returns the changes of an acknowledged write.
func recordsOf(e ledger.Entry) []ledger.Record {
	var records []ledger.Record
	for _, c := range e.Changes {
		if !c.Void {
			records = append(records, ledger.Record{Rev: e.Revision, Key: c.Key, Delete: c.Delete, Digest: c.Digest, Lease: c.Lease})
		}
	}
	return records
}

// apply makes the changes of a write and returns them with what etcd computes for the shared keys. The write is empty if nobody knows it.
func (j *judge) apply(changes []ledger.Record, by ledger.Entry) []ledger.Record {
	for i, c := range changes {
		switch {
		case !isShared(c.Key):
		case c.Delete:
			j.remove(c.Key)
		default:
			j.put(c.Key, c.Digest, c.Lease, headOf(by, c.Key))
			now := j.keys[c.Key].now()
			changes[i].Create, changes[i].Mod, changes[i].Version = now.Create, now.Mod, now.Version
		}
	}
	return changes
}

// headOf returns the head of the value that a write has put, or nothing if that is not known.
func headOf(e ledger.Entry, key ledger.Key) string {
	if slices.ContainsFunc(e.Changes, func(c ledger.Change) bool { return c.Key == key && !c.Kept }) {
		return ledger.ValueHead(e.Worker, e.Seq)
	}
	return ""
}

// union returns all changes of which any watch was told.
func union(told []ledger.WatchEvent) []ledger.Record {
	var all []ledger.Record
	for _, t := range told {
		if !slices.ContainsFunc(all, func(r ledger.Record) bool { return r.Key == t.Record.Key }) {
			r := t.Record
			all = append(all, ledger.Record{Rev: r.Rev, Key: r.Key, Delete: r.Delete, Digest: r.Digest, Lease: r.Lease})
		}
	}
	return all
}

// checkBranch checks the branch of a transaction with a guard, with the keys as they are now.
func (j *judge) checkBranch(e ledger.Entry) {
	if e.If == nil {
		return
	}
	guards := append([]ledger.Guard{*e.If}, e.And...)
	holds, sure := j.holds(guards)
	if !sure {
		if isShared(e.If.Key) {
			j.result.Unjudged++
		}
		return
	}
	j.result.Transactions++
	if holds == !e.Else {
		return
	}
	took, why := "then", "does not hold"
	if e.Else {
		took, why = "else", "holds"
	}
	var conditions []string
	for _, g := range guards {
		conditions = append(conditions, j.condition(g))
	}
	text := fmt.Sprintf("%s took the branch %q at revision %d, but its condition %s: %s",
		nameOf(e), took, e.Revision, why, strings.Join(conditions, ", and "))
	j.found.add(verify.Violation{Kind: verify.WrongBranch, Revision: e.Revision}, "%s", text)
}

// condition describes a guard and the key that it compares.
func (j *judge) condition(g ledger.Guard) string {
	text := fmt.Sprintf("%s of %q %s %s", g.Field, g.Key, g.Is, cmp.Or(g.Digest, fmt.Sprint(g.Number)))
	if g.End != "" {
		return fmt.Sprintf("%s of all keys from %q %s %s", g.Field, g.Key, g.Is, cmp.Or(g.Digest, fmt.Sprint(g.Number)))
	}
	if now, _ := j.get(g.Key); isShared(g.Key) {
		text += fmt.Sprintf("; the key had version %d and was modified at revision %d", now.Version, now.Mod)
	}
	return text
}

func onlyDeletesShared(e ledger.Entry) bool {
	return !slices.ContainsFunc(e.Changes, func(c ledger.Change) bool { return !c.Delete || !isShared(c.Key) })
}

// deletedIn returns the deleted keys with this prefix.
func deletedIn(changes []ledger.Record, prefix ledger.Key) []ledger.Key {
	var keys []ledger.Key
	for _, c := range changes {
		if c.Delete && strings.HasPrefix(string(c.Key), string(prefix)) {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

func nameOf(e ledger.Entry) string { return fmt.Sprintf("%s %d of worker %d", e.Op, e.Seq, e.Worker) }

// note looks at an entry that has changed nothing at its revision.
func (j *judge) note(s step) {
	e := s.Entry
	for _, c := range e.Changes {
		if isShared(c.Key) {
			j.history(c.Key)
		}
	}
	switch {
	case e.Op == ledger.OpGrant:
		j.leases[e.Lease] = &lease{granted: e.Call, seconds: e.TTLSeconds}
	case e.Op == ledger.OpRevoke:
		j.noteRevocation(s)
	case e.Outcome != ledger.Acknowledged && onlyDeletesShared(e):
		j.deletes = append(j.deletes, e)
	case e.Outcome == ledger.Acknowledged && !e.Owns && s.At == j.at:
		j.checkBranch(e)
	}
}

// follower reads a stream that is sorted by revision.
type follower[T any] struct {
	*ledger.Cursor[T]
	revision func(T) int64
}

func follow[T any](stream ledger.Stream[T], revision func(T) int64) *follower[T] {
	return &follower[T]{ledger.NewCursor(stream), revision}
}

// due returns the revision of the next value.
func (f *follower[T]) due() int64 {
	if !f.OK {
		return math.MaxInt64
	}
	return f.revision(f.Head)
}

// at returns all values of a revision.
func (f *follower[T]) at(revision int64) (all []T) {
	for f.due() == revision {
		all = append(all, f.Take())
	}
	return all
}

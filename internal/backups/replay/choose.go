package replay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Nothing in this file does I/O.

// plan is a base and the entries that follow it.
type plan struct {
	base *base
	// cluster is the base's, corrected by what the WALs show.
	cluster *cluster
	chain
	// refusal is why the WALs cannot be applied to the base, or nil.
	refusal error
}

// reach returns the index of the last committed entry that the plan recovers.
func (p plan) reach() uint64 {
	if n := len(p.committed); n > 0 {
		return p.committed[n-1].last
	}
	return p.base.position.Index
}

// meetsWAL reports whether a WAL has the base's last entry or one that follows it.
func (p plan) meetsWAL(sources []*source) bool {
	return p.length() > 0 || p.base.overlapping(sources) != nil
}

// planFor returns the plan for one base. The sources must have been reconciled, and the base's overlap with them must be known.
func planFor(b *base, sources []*source, before int64) plan {
	p := plan{base: b, cluster: b.cluster.withPromotions(b.position.Index, sources)}
	if before > 0 && b.source.RestorePoint >= before {
		p.refusal = tooNewError(b.name, b.source.RestorePoint)
		return p
	}
	p.chain = buildChain(b.position, sources)
	p.refusal = p.checkContinuity(sources)
	if b.proof != nil && b.proof.Unconfirmed > 0 {
		p.holdBack(b.proof.Unconfirmed)
	}
	if p.refusal != nil || p.stop != nil {
		return p
	}
	if b.isBackup && b.own == nil && !p.meetsWAL(sources) {
		p.stop = fmt.Errorf("%w: the WAL ends before %s, at whose Raft index %d it has no matching entry. The backup is newer, or it is from "+
			"before a restore", ErrForeign, shell.Path(b.name), b.position.Index)
	}
	p.doubt = cmp.Or(p.doubt, p.majorityDoubt(sources))
	return p
}

// choice is the outcome of choose.
type choice struct {
	// chosen is the plan to carry out, unless it has a refusal.
	chosen plan
	// other is the best plan without the backup, if the user should know about it.
	other *plan
	// note says why an optional backup was not used.
	note string
}

// usable returns the choice's plans that have no refusal.
func (c choice) usable() (plans []plan) {
	if c.chosen.refusal == nil {
		plans = append(plans, c.chosen)
	}
	if c.other != nil {
		plans = append(plans, *c.other)
	}
	return plans
}

// choose returns the plan that reaches farthest within the WALs' history. A backup, which may be nil, is never replaced, because the user
// has specified it. Of the bases that reach equally far, the oldest wins, so that the others can confirm the result.
func choose(backup *base, others []*base, sources []*source, before int64) choice {
	var usable []plan
	var refusals []error
	for _, b := range others {
		if p := planFor(b, sources, before); p.refusal == nil {
			usable = append(usable, p)
		} else {
			refusals = append(refusals, p.refusal)
		}
	}
	var best *plan
	if len(usable) > 0 {
		best = new(slices.MinFunc(usable, func(a, b plan) int {
			return cmp.Or(cmp.Compare(b.reach(), a.reach()), cmp.Compare(a.base.position.Index, b.base.position.Index))
		}))
	}
	switch {
	case backup == nil && best == nil:
		return choice{chosen: plan{refusal: errors.Join(refusals...)}}
	case backup == nil:
		return choice{chosen: *best}
	}
	p := planFor(backup, sources, before)
	switch {
	case best == nil:
		return choice{chosen: p}
	case p.refusal != nil, errors.Is(p.stop, ErrForeign):
	case best.reach() <= p.reach():
		return choice{chosen: p}
	case p.stop == nil:
		p.stopWith(fmt.Errorf("%w: the WAL is committed up to index %d, but %s has reached index %d",
			ErrGap, p.reach(), shell.Path(best.base.name), best.base.position.Index))
	}
	return choice{chosen: p, other: best}
}

// creditDatabases raises the WALs' commit indexes to what the members' databases prove, because a member applies only committed entries.
func creditDatabases(databases []*base, sources []*source) {
	for _, b := range databases {
		terms := map[uint64]bool{b.position.Term: true}
		if b.position.Term == 0 { // etcd 3.4 stores none, so the WALs must agree on it
			for _, s := range sources {
				terms[s.Term(b.position.Index)] = true
			}
		}
		delete(terms, 0)
		for _, s := range sources {
			hasWrittenDatabase := s == b.own && !s.EndIsDamaged()
			if term := s.Term(b.position.Index); terms[term] && (len(terms) == 1 || hasWrittenDatabase) {
				s.Commit = max(s.Commit, b.position.Index)
			}
		}
	}
}

package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/dbpages"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/salvage"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// A database without a checksum can pass bbolt's check although it has lost writes. Before one becomes the base, its keys are checked
// against the entries that it claims to contain.

// needsAudit reports whether nothing vouches for the base's keys yet.
func (b *base) needsAudit() bool {
	isOriginal := !b.isEmpty() && b.proof == nil
	return isOriginal && !b.source.Hashed() && !b.isAudited
}

// auditBases audits the bases of the usable plans. It reports whether it has ruled one out, so that the choice must be made again.
func (r *replay) auditBases(ctx context.Context, c choice) (hasChanged bool, err error) {
	for _, p := range c.usable() {
		b := p.base
		if !b.needsAudit() {
			continue
		}
		b.isAudited = true
		objection, err := r.audit(ctx, p)
		switch {
		case err != nil:
			return false, err
		case objection == "":
		case r.Force:
			b.override(objection)
		default:
			r.ruleOut(b, &recovery.SourceError{Path: b.name, Fault: recovery.ErrInconsistent, Why: objection})
			return true, nil
		}
	}
	return false, nil
}

// isObjectedTo reports whether a replay would refuse a plan's base without Options.Force.
func (r *replay) isObjectedTo(ctx context.Context, p plan) (bool, error) {
	if !p.base.needsAudit() {
		return false, nil
	}
	objection, err := r.audit(ctx, p)
	return objection != "", err
}

// override records that the base is used despite an objection.
func (b *base) override(objection string) {
	b.isAudited = true
	b.isForced = true
	b.doubt = fmt.Sprintf("%s was used because of --force, but %s", shell.Path(b.name), objection)
}

// ruleOut stops using a database that has proved corrupt.
func (r *replay) ruleOut(b *base, reason error) {
	r.databases = slices.DeleteFunc(r.databases, func(other *base) bool { return other == b })
	if b != r.named {
		r.skip(b, reason, true)
		return
	}
	r.named = nil
	r.noBackup = unusableError(b.name, reason)
	r.corrupt = slices.Insert(r.corrupt, 0, corruptFile{base: b, reason: r.noBackup})
}

// appliedLog returns a WAL and the last of its entries that the base claims to contain, or nil. If no WAL has the base's last entry, that
// is the member's own WAL, which has lost its end.
func (b *base) appliedLog(sources []*source) (s *source, last uint64) {
	if s := b.overlapping(sources); s != nil {
		return s, b.position.Index
	}
	if b.own == nil || b.own.Last().Index >= b.position.Index {
		return nil, 0
	}
	end := b.own.Last()
	if end.Term != b.position.Term { // a later leader may have replaced the entries that were not committed
		return b.own, min(end.Index, b.own.Commit)
	}
	return b.own, end.Index
}

// audit returns the evidence that a plan's base contradicts the WAL, or "". It sets the base's doubt if the WAL cannot tell.
func (r *replay) audit(ctx context.Context, p plan) (objection string, err error) {
	b := p.base
	s, last := b.appliedLog(r.sources)
	if s == nil {
		return "", nil
	}
	first, _ := s.Span(last)
	if first == 0 { // the WAL has only a Raft snapshot there
		return "", nil
	}
	r.Progress("checking " + shell.Path(b.name) + " against the WAL")
	file, err := dbpages.Open(b.source.Path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	from := func(index uint64) chain {
		return chain{committed: []link{{source: s, first: index, last: last}}}
	}
	finding, err := salvage.Audit(ctx, file, logOf(from(first)))
	if finding.Doubt != "" {
		b.doubt = fmt.Sprintf("%s has no checksum, and %s", shell.Path(b.name), finding.Doubt)
	}
	if err != nil || finding.Rewound == nil {
		return finding.Objection, err
	}
	rewound, err := r.writeBase(ctx, b, finding.Rewound, "rewound.db")
	if errors.Is(err, salvage.ErrUnproven) {
		return "", os.Remove(filepath.Join(r.scratch, "rewound.db"))
	}
	if err != nil {
		return "", err
	}
	a, err := r.try(ctx, plan{base: rewound, cluster: p.cluster, chain: from(rewound.position.Index + 1)}, nil, false)
	if _, hasCrashed := errors.AsType[crashError](err); hasCrashed { // the replay from the database itself shows whether that is to blame
		err = nil
	}
	if lost := a.revision - b.source.RestorePoint; err == nil && lost > 0 {
		objection = fmt.Sprintf("it lacks at least %s up to its Raft index %d", english.Plural(int(lost), "revision", ""), b.position.Index)
	}
	return objection, errors.Join(err, os.Remove(rewound.source.Path))
}

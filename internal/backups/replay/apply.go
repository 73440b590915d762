package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/wal"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// attempt is the outcome of a plan.
type attempt struct {
	plan
	// database is the follower's. It is valid until the next attempt.
	database string
	revision int64
	position wal.Position // of the last entry
	// final is the cluster after the last entry.
	final   *cluster
	entries int
	// testimonies has the witnesses that the replay has passed.
	testimonies []testimony
	// otherVersion is a minor version such as "3.5" if the cluster had one that differs from the follower's.
	otherVersion string
	// rejections counts the transactions that the follower has rejected, although the cluster's etcd may have accepted them.
	rejections uint64
	// disputed counts the transactions on which the members may have disagreed.
	disputed int
	// zeros is set only for the attempt that becomes the result.
	zeros zeroPages
}

// hasReached reports whether the attempt has stopped at the target, if there is one.
func (a attempt) hasReached(before int64) bool { return before > 0 && a.revision == before-1 }

func (a attempt) usesTail() bool { return len(a.tail) > 0 && a.position.Index >= a.tail[0].first }

func (a attempt) differing() []testimony {
	return slices.DeleteFunc(slices.Clone(a.testimonies), func(t testimony) bool { return t.difference == "" })
}

// errReached ends the reading of entries.
var errReached = errors.New("the target revision has been reached")

// overshotError means that a guessed step has passed the target. All entries before safe precede the target.
type overshotError struct{ safe uint64 }

func (e overshotError) Error() string { return "the replay has passed the target revision" }

const (
	// exactSteps is the number of steps after which stepper starts to guess, and guessedStep is the size of a guessed step.
	exactSteps  = 100
	guessedStep = 256
)

// stepper stops a replay at a revision. Only etcd knows whether a request creates a revision, but none creates more than one. As many
// requests as there are missing revisions can therefore be applied before the follower is asked again. If most requests create none, the
// steps become too many, so stepper guesses, and the replay is repeated if a guess was too large.
type stepper struct {
	target int64  // the last revision to apply; 0 for no limit
	safe   uint64 // the entries before this index are known to precede the target; if it is set, no step is guessed
	budget int64  // the number of requests that may be added before the follower is asked
	steps  int
	start  uint64 // the index at which the current step started
}

// admit returns errReached if a request that may create a revision must not be applied.
func (s *stepper) admit(ctx context.Context, f *follower, index uint64) error {
	if s.target == 0 || index < s.safe {
		return nil
	}
	if s.budget == 0 {
		revision, err := f.revision(ctx)
		switch {
		case err != nil:
			return err
		case revision > s.target:
			return overshotError{safe: s.start}
		case revision == s.target:
			return errReached
		}
		s.start = index
		s.budget = s.target - revision
		if s.steps++; s.steps > exactSteps && s.safe == 0 {
			s.budget = max(s.budget, guessedStep)
		}
	}
	s.budget--
	return nil
}

// crashError means that the temporary etcd or etcdutl has exited during an attempt. Damage that passes verification can cause that.
type crashError struct {
	error
	base *base
}

// try has etcd apply a plan's entries up to the target, and compares the outcome with the witnesses. If lists is set, the history is kept.
func (r *replay) try(ctx context.Context, p plan, witnesses []*base, lists bool) (attempt, error) {
	version := p.cluster.version
	for _, s := range r.sources {
		version = cmp.Or(version, s.Version)
	}
	if _, err := recovery.CheckVersion(version, r.Etcd.Version); err != nil {
		return attempt{}, err
	}
	links := p.committed
	// The deletion that the user is looking for may be a running cluster's last write.
	listsEverything := lists && r.Before == 0
	if p.doubt == "" || r.IncludeUncommitted || listsEverything {
		links = slices.Concat(p.committed, p.tail)
	}
	if err := r.checkSpace(p.base, links, lists); err != nil {
		return attempt{}, err
	}
	steps := stepper{target: max(r.Before-1, 0)}
	for {
		a := applier{
			replay:    r,
			plan:      p,
			position:  p.base.position,
			final:     p.cluster.clone(),
			steps:     steps,
			witnesses: witnessesFor(p.base, witnesses),
			lists:     lists,
			hasAuth:   p.base.source.AuthEnabled,
		}
		err := a.run(ctx, links)
		if errors.As(err, new(exitError)) && ctx.Err() == nil {
			return attempt{}, crashError{error: err, base: p.base}
		}
		overshot, isOvershot := errors.AsType[overshotError](err)
		if err == nil {
			return a.attempt, a.confirm()
		}
		if !isOvershot || steps.safe > 0 {
			return a.attempt, err
		}
		steps.safe = overshot.safe
	}
}

// checkSpace returns an error if the least that an attempt needs is not available.
func (r *replay) checkSpace(b *base, links []link, lists bool) error {
	if err := filetree.RemoveAll(r.followerDir()); err != nil { // an earlier attempt's
		return err
	}
	needed := 2*wal.FileBytes + uint64(b.source.SizeBytes) // the follower's current and next WAL file, and its database
	if lists {
		for _, l := range links {
			needed += l.source.Size(l.first, l.last)
		}
	} else {
		needed += uint64(b.source.SizeBytes)
	}
	return diskspace.Check(filepath.Dir(r.scratch), needed)
}

func (r *replay) followerDir() string { return filepath.Join(r.scratch, "member") }

// applier feeds the entries of one attempt to a follower.
type applier struct {
	replay *replay
	attempt
	follower *follower
	steps    stepper
	// witnesses holds those that have not been passed.
	witnesses []*base
	lists     bool
	hasAuth   bool
	// earlierRejections is the number of transactions that earlier followers rejected.
	earlierRejections uint64
	// compacted is the highest revision that an entry has asked to compact.
	compacted int64
}

func (a *applier) run(ctx context.Context, links []link) error {
	if err := a.start(ctx, a.base.source.Path); err != nil {
		return err
	}
	defer func() { a.follower.stop() }()
	if err := a.base.received.Unchanged(); err != nil {
		return err
	}
	a.replay.Progress("applying the entries")
	err := a.passWitnesses(ctx)
	if err == nil {
		err = each(links, func(e wal.Entry) error { return a.apply(ctx, e) })
	}
	if err != nil && !errors.Is(err, errReached) {
		return err
	}
	if err := a.finish(ctx); err != nil {
		return err
	}
	if a.steps.target > 0 && a.revision > a.steps.target {
		return overshotError{safe: a.steps.start}
	}
	return nil
}

// start starts a follower on a copy of a database.
func (a *applier) start(ctx context.Context, database string) error {
	etcd := a.replay.Etcd
	if err := filetree.RemoveAll(a.replay.followerDir()); err != nil {
		return err
	}
	a.replay.Progress("starting a temporary etcd " + etcd.Version)
	f, err := startFollower(ctx, etcd, database, a.replay.followerDir(), a.lists && etcdversion.CanDelayCompaction(etcd.Version))
	if err == nil {
		a.follower = f
		a.database = f.database()
	}
	return err
}

// apply applies one entry. The follower must never learn about the real members.
func (a *applier) apply(ctx context.Context, e wal.Entry) (err error) {
	switch e.Kind() {
	case wal.KeyRequest:
		if err = a.steps.admit(ctx, a.follower, e.Index); err == nil {
			err = a.countDisputed(ctx, e)
		}
		if err == nil {
			a.noteVersion()
			err = a.follower.add(ctx, e.Data)
		}
	case wal.OtherRequest:
		err = a.applyOther(ctx, e)
	case wal.ClusterRequest, wal.V2Request:
		a.final.apply(e)
	}
	if err != nil {
		return err
	}
	a.position = e.Position
	a.entries++
	return a.passWitnesses(ctx)
}

func (a *applier) noteVersion() {
	const minorLength = len("3.5.")
	if version := a.final.version; len(version) >= minorLength && !strings.HasPrefix(a.replay.Etcd.Version, version[:minorLength]) {
		a.otherVersion = version[:minorLength-1]
	}
}

func (a *applier) applyOther(ctx context.Context, e wal.Entry) error {
	request := e.Request()
	a.hasAuth = a.hasAuth || request.GetAuthEnable() != nil
	if a.replay.Observe != nil {
		a.replay.Observe(e)
	}
	compaction := request.GetCompaction()
	a.compacted = max(a.compacted, compaction.GetRevision())
	erasesEvidence := func(t testimony) bool {
		return !t.isCompared && t.witness.source.RestorePoint < compaction.GetRevision()
	}
	switch {
	case compaction != nil && a.lists && !etcdversion.CanDelayCompaction(a.replay.Etcd.Version):
		return nil
	case slices.ContainsFunc(a.testimonies, erasesEvidence):
		if err := a.restart(ctx); err != nil {
			return err
		}
	}
	return a.follower.add(ctx, e.Data)
}

// passWitnesses records the replay's state for the witnesses whose index it has reached. Their keys are compared later, because the
// follower's database cannot be read while the follower runs.
func (a *applier) passWitnesses(ctx context.Context) error {
	for len(a.witnesses) > 0 && a.witnesses[0].position.Index <= a.position.Index {
		if err := a.observe(ctx); err != nil {
			return err
		}
		t := testimony{witness: a.witnesses[0], revision: a.revision, rejections: a.rejections, disputed: a.disputed}
		if t.revision == a.base.source.RestorePoint {
			if err := t.compare(ctx, a.base.source.Path); err != nil {
				return err
			}
		}
		a.testimonies = append(a.testimonies, t)
		a.witnesses = a.witnesses[1:]
	}
	return nil
}

// observe updates the revision and the rejections. Newer releases check more permissions in a transaction, for example for the keys that
// share a lease (checkTxnReqsPermission in server/etcdserver/apply/auth.go).
func (a *applier) observe(ctx context.Context) (err error) {
	if a.revision, err = a.follower.revision(ctx); err != nil || !a.hasAuth || a.otherVersion == "" {
		return err
	}
	rejected, err := a.follower.rejectedTransactions(ctx)
	a.rejections = a.earlierRejections + rejected
	return err
}

// finish stops the follower, and compares its database with the witnesses that it has passed.
func (a *applier) finish(ctx context.Context) error {
	err := a.observe(ctx)
	if err == nil {
		err = a.follower.finish(ctx)
	}
	if err != nil {
		return fmt.Errorf("apply the entries: %w", err)
	}
	for i := range a.testimonies {
		if t := &a.testimonies[i]; !t.isCompared {
			a.replay.Progress("comparing the result with " + shell.Path(t.witness.name))
			if err := t.compare(ctx, a.database); err != nil {
				return err
			}
		}
	}
	return nil
}

// restart finishes the follower, and continues with a new one on the same database.
func (a *applier) restart(ctx context.Context) error {
	if err := a.finish(ctx); err != nil {
		return err
	}
	a.earlierRejections = a.rejections
	kept := filepath.Join(a.replay.scratch, "interim.db")
	if err := os.Rename(a.database, kept); err != nil {
		return err
	}
	return errors.Join(a.start(ctx, kept), os.Remove(kept))
}

package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/wal"
)

// applied describes the follower's database after a replay.
type applied struct {
	database string
	revision int64
	position wal.Position // of the last entry
	cluster  *cluster
	entries  int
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

// apply has etcd apply the entries to the base, up to the target.
func (r *replay) apply(ctx context.Context, b *base, links []link) (applied, error) {
	result, err := r.applyOnce(ctx, b, links, &stepper{target: max(r.Before-1, 0)})
	if overshot, ok := errors.AsType[overshotError](err); ok {
		return r.applyOnce(ctx, b, links, &stepper{target: r.Before - 1, safe: overshot.safe})
	}
	return result, err
}

func (r *replay) applyOnce(ctx context.Context, b *base, links []link, steps *stepper) (applied, error) {
	dir := filepath.Join(r.scratch, "member")
	if err := os.RemoveAll(dir); err != nil {
		return applied{}, err
	}
	r.Progress("starting a temporary etcd " + r.Etcd.Version)
	f, err := startFollower(ctx, r.Etcd, b.source.Path, dir, r.Output == "")
	if changed := b.received.Unchanged(); changed != nil && err == nil {
		f.stop()
		err = changed
	}
	if err != nil {
		return applied{}, err
	}
	defer f.stop()
	r.Progress("applying the entries")
	result := applied{database: f.database(), position: b.position, cluster: b.cluster.clone()}
	err = each(links, func(e wal.Entry) (err error) {
		switch e.Kind() {
		case wal.KeyRequest:
			if err = steps.admit(ctx, f, e.Index); err == nil {
				err = f.add(ctx, e.Data)
			}
		case wal.OtherRequest:
			err = f.add(ctx, e.Data)
		case wal.ClusterRequest, wal.V2Request:
			result.cluster.apply(e)
		}
		if err == nil {
			result.position = e.Position
			result.entries++
		}
		return err
	})
	if err != nil && !errors.Is(err, errReached) {
		return applied{}, err
	}
	if result.revision, err = f.finish(ctx); err != nil {
		return applied{}, fmt.Errorf("apply the entries: %w", err)
	}
	if steps.target > 0 && result.revision > steps.target {
		return applied{}, overshotError{safe: steps.start}
	}
	return result, nil
}

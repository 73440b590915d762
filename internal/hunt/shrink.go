package hunt

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// Replayer runs rehearse commands.
type Replayer interface {
	// IsSetting reports whether a flag only describes the rehearsal, so that it may be dropped.
	IsSetting(name string) bool
	// IsValid reports whether the command can run.
	IsValid(Command) bool
	// Replay runs the command and returns its failures. An error ends the shrinking.
	Replay(context.Context, Command) ([]Failure, error)
}

// rateRuns is the number of runs on which a hit rate is based, if there is enough time.
const rateRuns = 4

// errBudget is the cause with which Shrink interrupts the last replay.
var errBudget = errors.New("the time for --shrink is up")

// Shrink looks for the shortest command that reproduces each finding, and updates the finding's report. It returns within the budget, plus
// the time to clean up. Failures come before rehearsals without a verdict, and each gets an equal share of the remaining time.
func (h *Hunt) Shrink(ctx context.Context, replayer Replayer, budget time.Duration) error {
	deadline := time.Now().Add(budget)
	ctx, cancel := context.WithDeadlineCause(ctx, deadline, errBudget)
	defer cancel()
	var failed, undecided []*group
	for _, g := range h.groups {
		if g.failure.Kind == kindNoVerdict {
			undecided = append(undecided, g)
		} else {
			failed = append(failed, g)
		}
	}
	groups := slices.Concat(failed, undecided)
	runs := map[string][][]Failure{}
	for i, g := range groups {
		share := time.Until(deadline) / time.Duration(len(groups)-i)
		s := shrinker{Replayer: replayer, key: g.failure.Key(), runs: runs}
		g.shrunk = new(s.shrink(ctx, g.first.Command, share))
		if err := g.writeIssue(); err != nil {
			return err
		}
		if s.err != nil && !errors.Is(context.Cause(ctx), errBudget) {
			return s.err
		}
	}
	return nil
}

// shrinker shortens the command for one finding.
type shrinker struct {
	Replayer
	key string
	// runs holds the failures of each run, by command. All findings share it, because one rehearsal often has several.
	runs map[string][][]Failure
	// until is the time after which no run starts.
	until time.Time
	// isCutShort is set once a run was omitted for lack of time.
	isCutShort bool
	err        error
}

func (s *shrinker) shrink(ctx context.Context, c Command, share time.Duration) report.Shrunk {
	start := time.Now()
	s.until = start.Add(share * 2 / 3) // the rest is for the hit rate
	recurs := s.recurs(ctx, c, rateRuns)
	tries := min(2*max(len(s.runs[c.String()]), 1), rateRuns) // a finding that needed several replays needs as many with a shorter command
	// Many findings need no setting at all, and some are more likely without the fault.
	if bare := c.without(s.isSetting); s.recurs(ctx, bare, tries) {
		c = bare
	} else if recurs {
		c = s.reduce(ctx, c, tries)
	}
	isComplete := !s.isCutShort
	s.until = start.Add(share)
	for len(s.runs[c.String()]) < rateRuns {
		if !s.run(ctx, c) {
			break
		}
	}
	return report.Shrunk{Command: c.String(), Hits: s.hits(c), Runs: len(s.runs[c.String()]), Complete: isComplete && s.hits(c) > 0}
}

func (s *shrinker) isSetting(f Flag) bool { return s.IsSetting(f.name()) }

// reduce drops settings while the finding recurs.
func (s *shrinker) reduce(ctx context.Context, c Command, tries int) Command {
	for length := 0; length != len(c); { // dropping one setting can make another unnecessary, or valid to drop
		length = len(c)
		for _, flag := range slices.SortedStableFunc(slices.Values(c), func(a, b Flag) int { return cmp.Compare(dropOrder(a), dropOrder(b)) }) {
			shorter := c.without(func(f Flag) bool { return slices.Equal(f, flag) })
			if s.isSetting(flag) && s.recurs(ctx, shorter, tries) {
				c = shorter
			}
		}
	}
	return c
}

// dropOrder puts the settings first that mislead a reader most, in case the time runs out. A history also makes each run slow.
func dropOrder(f Flag) int {
	order := []string{"fault", "history", "etcd-flag", "during"}
	if i := slices.Index(order, f.name()); i >= 0 {
		return i
	}
	return len(order)
}

// recurs runs a command until it has shown the finding or has run the given number of times.
func (s *shrinker) recurs(ctx context.Context, c Command, tries int) bool {
	for s.hits(c) == 0 {
		if len(s.runs[c.String()]) >= tries || !s.IsValid(c) || !s.run(ctx, c) {
			return false
		}
	}
	return true
}

// run runs a command once, and reports whether the run has finished.
func (s *shrinker) run(ctx context.Context, c Command) bool {
	var failures []Failure
	if s.err == nil && time.Now().Before(s.until) {
		failures, s.err = s.Replay(ctx, c)
		if s.err == nil {
			s.runs[c.String()] = append(s.runs[c.String()], failures)
			return true
		}
	}
	s.isCutShort = true
	return false
}

func (s *shrinker) hits(c Command) (n int) {
	for _, failures := range s.runs[c.String()] {
		if slices.ContainsFunc(failures, func(f Failure) bool { return f.Key() == s.key }) {
			n++
		}
	}
	return n
}

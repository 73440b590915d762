package hunt

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
)

// Replayer runs cases.
type Replayer interface {
	// IsSetting reports whether a flag only describes the rehearsal, so that it may be dropped.
	IsSetting(name string) bool
	// IsValid reports whether the case can run, and runs a single rehearsal.
	IsValid(Case) bool
	// IsSame reports whether two valid cases describe the same rehearsal.
	IsSame(a, b Case) bool
	// Replay runs the case and returns its failures. An error ends the shrinking.
	Replay(context.Context, Case) ([]Failure, error)
}

// rateRuns is the number of runs on which a hit rate is based, if there is enough time.
const rateRuns = 4

// errBudget is the cause with which Shrink interrupts the last replay.
var errBudget = errors.New("the time for --shrink is up")

// Shrink looks for the shortest command that reproduces each finding, and updates the finding's report. It returns within the budget, plus
// the time to clean up. Failures come before rehearsals without a verdict, and each gets an equal share of the remaining time. The last
// quarter of the budget is reserved for the hit rates.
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
	shrinkers := make([]*shrinker, len(groups))
	for i, g := range groups {
		shrinkers[i] = &shrinker{
			Replayer:        replayer,
			key:             g.failure.Key(),
			runs:            runs,
			shortest:        g.first.upToFinding(),
			isAfterLastStep: g.first.Report.Scenario != nil && len(g.first.Report.Scenario.Steps) > len(g.first.Steps),
		}
	}
	err := shareTime(ctx, shrinkers, deadline.Add(-budget/4), (*shrinker).reduce)
	if err == nil {
		err = shareTime(ctx, shrinkers, deadline, (*shrinker).measure)
	}
	if errors.Is(context.Cause(ctx), errBudget) {
		err = nil
	}
	for i, g := range groups {
		g.shortest = shrinkers[i].shortest
		g.last = shrinkers[i].lastHit()
		g.shrunk = new(shrinkers[i].result(absolute(g.scenarioPath())))
		err = errors.Join(err, g.writeIssue())
	}
	return err
}

// shareTime runs a step for each shrinker, with an equal share of the time that remains until the end. It stops at the first error.
func shareTime(ctx context.Context, shrinkers []*shrinker, end time.Time, step func(*shrinker, context.Context)) error {
	for i, s := range shrinkers {
		s.until = time.Now().Add(time.Until(end) / time.Duration(len(shrinkers)-i))
		if step(s, ctx); s.err != nil {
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
	// shortest is the shortest command that has shown the finding.
	shortest Case
	// isAfterLastStep is set if a sequence had the finding in its final verification or its crash test.
	isAfterLastStep bool
	// until is the time after which no run starts.
	until time.Time
	// isCutShort is set once a run was omitted for lack of time, and isComplete if that did not happen to reduce.
	isCutShort bool
	isComplete bool
	err        error
}

// The classes of settings, in the order in which they are dropped.
const (
	incidental = iota // most findings need none of these
	disaster          // what happens to the cluster
	size              // the defaults make a rehearsal slower
)

func classOf(f Flag) int {
	switch f.name() {
	case "fault", "lose", "recovery", "history", "members":
		return disaster
	case "keys", "workers":
		return size
	}
	return incidental
}

// reduce drops settings while the finding recurs. A run takes long, so reduce first tries each shorter command only once, and starts with
// the one that lacks all incidental settings.
func (s *shrinker) reduce(ctx context.Context) {
	defer func() { s.isComplete = !s.isCutShort }()
	if s.shortest.Steps != nil {
		s.reduceSequence(ctx)
	} else {
		s.reduceRehearsal(ctx)
	}
	s.tryDefaultProfile(ctx)
}

// tryDefaultProfile tests whether a finding that needs its profile only needs the clients that come with every profile.
func (s *shrinker) tryDefaultProfile(ctx context.Context) {
	i := slices.IndexFunc(s.shortest.Command.Flags, func(f Flag) bool { return f.name() == "profile" && f.value() != profile.Default })
	if i < 0 {
		return
	}
	simpler := s.shortest
	simpler.Command.Flags = slices.Clone(simpler.Command.Flags)
	simpler.Command.Flags[i] = Flag{"--profile", profile.Default}
	if s.isReliable(ctx, simpler) {
		s.shortest = simpler
	}
}

// reduceRehearsal implements reduce for a case without steps.
func (s *shrinker) reduceRehearsal(ctx context.Context) {
	s.shortest = s.withoutDefaults(s.shortest)
	s.drop(ctx, s.settings(incidental), 1, false)
	if s.recurs(ctx, s.shortest, rateRuns) {
		tries := min(2*len(s.runs[s.shortest.key()]), rateRuns) // a finding that needed several replays needs as many with a shorter command
		s.dropAll(ctx, 1)
		s.dropAll(ctx, tries)
	} else { // some findings are more likely without the fault
		s.drop(ctx, slices.Concat(s.settings(incidental), s.settings(disaster)), rateRuns, false)
	}
}

// dropAll tries to drop the settings of each class, until no further one can be dropped.
func (s *shrinker) dropAll(ctx context.Context, tries int) {
	for length := 0; length != len(s.shortest.Command.Flags); { // dropping one setting can make another unnecessary, or valid to drop
		length = len(s.shortest.Command.Flags)
		for _, class := range []int{incidental, disaster, size} {
			s.drop(ctx, s.settings(class), tries, true)
		}
	}
}

// drop drops the flags if the finding recurs without them. Otherwise, if bisect is set, it tries each half of them in the same way.
func (s *shrinker) drop(ctx context.Context, flags []Flag, tries int, bisect bool) {
	shorter := s.withoutDefaults(s.without(s.shortest, flags))
	switch {
	case len(shorter.Command.Flags) == len(s.shortest.Command.Flags):
	case s.recurs(ctx, shorter, tries) && (shorter.Steps == nil || s.isReliable(ctx, shorter)):
		s.shortest = shorter
	case bisect && len(flags) > 1:
		s.drop(ctx, flags[:len(flags)/2], tries, true)
		s.drop(ctx, flags[len(flags)/2:], tries, true)
	}
}

// settings returns the settings of a class that the shortest command still has.
func (s *shrinker) settings(class int) []Flag {
	return s.shortest.Command.Flags.without(func(f Flag) bool { return !s.IsSetting(f.name()) || classOf(f) != class })
}

// without returns the command without the flags, apart from those that it needs to stay valid.
func (s *shrinker) without(c Case, flags []Flag) Case {
	if shorter := c.without(isAmong(flags...)); s.IsValid(shorter) {
		return shorter
	}
	for _, flag := range flags {
		if shorter := c.without(isAmong(flag)); s.IsValid(shorter) {
			c = shorter
		}
	}
	return c
}

// withoutDefaults drops the settings that do not change the rehearsal, which takes no run.
func (s *shrinker) withoutDefaults(c Case) Case {
	for _, flag := range slices.Clone(c.Command.Flags) {
		if shorter := c.without(isAmong(flag)); s.IsSetting(flag.name()) && s.IsValid(shorter) && s.IsSame(c, shorter) {
			c = shorter
		}
	}
	return c
}

func isAmong(flags ...Flag) func(Flag) bool {
	return func(f Flag) bool {
		return slices.ContainsFunc(flags, func(other Flag) bool { return slices.Equal(f, other) })
	}
}

// measure runs the shortest command until there are enough runs for its hit rate.
func (s *shrinker) measure(ctx context.Context) {
	for len(s.runs[s.shortest.key()]) < rateRuns {
		if !s.run(ctx, s.shortest) {
			return
		}
	}
}

// result describes the shortest case. A sequence's file is at the path.
func (s *shrinker) result(path string) report.Shrunk {
	c := s.shortest
	return report.Shrunk{
		Command:  c.commandFor(path).String(),
		Steps:    len(c.Steps),
		Hits:     s.hits(c),
		Runs:     len(s.runs[c.key()]),
		Complete: s.isComplete && s.hits(c) > 0,
	}
}

// recurs runs a command until it has shown the finding or has run the given number of times.
func (s *shrinker) recurs(ctx context.Context, c Case, tries int) bool {
	for s.hits(c) == 0 {
		if len(s.runs[c.key()]) >= tries || !s.run(ctx, c) {
			return false
		}
	}
	return true
}

// run runs a command once, and reports whether the run has finished.
func (s *shrinker) run(ctx context.Context, c Case) bool {
	var failures []Failure
	if s.err == nil && time.Now().Before(s.until) {
		failures, s.err = s.Replay(ctx, c)
		if s.err == nil {
			s.runs[c.key()] = append(s.runs[c.key()], failures)
			return true
		}
	}
	s.isCutShort = true
	return false
}

// lastHit returns the finding as the last run of the shortest case had it, or the zero Failure.
func (s *shrinker) lastHit() Failure {
	for _, failures := range slices.Backward(s.runs[s.shortest.key()]) {
		if i := slices.IndexFunc(failures, func(f Failure) bool { return f.Key() == s.key }); i >= 0 {
			return failures[i]
		}
	}
	return Failure{}
}

func (s *shrinker) hits(c Case) (n int) {
	for _, failures := range s.runs[c.key()] {
		if slices.ContainsFunc(failures, func(f Failure) bool { return f.Key() == s.key }) {
			n++
		}
	}
	return n
}

package explore

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

const (
	// roundsPerSequence keeps a sequence to a minute or two, and short enough to shrink. A round has about one fault.
	roundsPerSequence = 10
	// maxRecoveries and maxJoins limit the rounds that take longest, and that leave data directories behind until the run ends.
	maxRecoveries = 2
	maxJoins      = 2
	// maxFilledEntries is the length of the longest Raft log that a sequence fills.
	maxFilledEntries = 6000
	// largeHistory is more than the entries between two of etcd's snapshots (--snapshot-count).
	largeHistory = 12000
	// agingWrites is the number of writes of agedValueSize that fill more than one WAL file of 64 MB.
	agingWrites = 24000
	// One in so many outages cuts a single link instead of injecting a fault.
	cutInterval = 8
	// One in so many restarts takes one member at a time.
	rollingInterval = 6
)

// deck deals its cards in random order, and repeats none before it has dealt all.
type deck[T any] struct {
	cards []T
	left  int
}

// deal returns the next card that suits, or false if none does. A card that does not suit stays in the deck.
func (d *deck[T]) deal(random *rand.Rand, suits func(T) bool) (card T, found bool) {
	for range 2 {
		random.Shuffle(d.left, func(i, j int) { d.cards[i], d.cards[j] = d.cards[j], d.cards[i] })
		if i := slices.IndexFunc(d.cards[:d.left], suits); i >= 0 {
			d.left--
			d.cards[i], d.cards[d.left] = d.cards[d.left], d.cards[i]
			return d.cards[d.left], true
		}
		if !slices.ContainsFunc(d.cards, suits) {
			break
		}
		d.left = len(d.cards)
	}
	return card, false
}

func (d *deck[T]) clone() *deck[T] { return &deck[T]{cards: slices.Clone(d.cards), left: d.left} }

// decks are what the sequences of one hunt are drawn from. They last from one sequence to the next, so that a short hunt uses everything.
type decks struct {
	rounds  deck[round]
	changes deck[string] // steps
	// Each kind of round has its own faults and recovery methods, so that it meets all of them.
	faults     map[string]*deck[faults.Traits]
	recoveries map[string]*deck[recoveryMethod]
}

func newDecks(m Machine) *decks {
	d := &decks{
		rounds:     deck[round]{cards: rounds()},
		faults:     map[string]*deck[faults.Traits]{},
		recoveries: map[string]*deck[recoveryMethod]{},
	}
	for _, r := range rounds() {
		d.faults[r.kind] = &deck[faults.Traits]{cards: m.supportedFaults()}
		d.recoveries[r.kind] = &deck[recoveryMethod]{cards: recoveryMethods()}
	}
	d.changes.cards = slices.DeleteFunc(scenario.Changes(), func(change string) bool {
		return strings.HasSuffix(change, scenario.RequestInvalid) && !m.all(etcdversion.IsHardened)
	})
	return d
}

// sequence draws the steps for one cluster.
type sequence struct {
	*decks
	random  *rand.Rand
	machine Machine
	spec    spec.Spec
	// hasFaultyDisks is not set in every sequence, because such disks slow down all members.
	hasFaultyDisks bool
	isSizeFixed    bool // the user has chosen the number of members
	isAged         bool // the cluster has agedSettings

	builder *scenario.Builder
	progress
	// The current round deals from copies of the decks, which are discarded if it is rejected.
	changeDeck   *deck[string]
	faultDeck    *deck[faults.Traits]
	recoveryDeck *deck[recoveryMethod]
}

// progress is what the rounds of a sequence have used up.
type progress struct {
	recovered  int
	joined     int
	bump       uint64 // the sum of the bumps so far
	isRejected bool   // the builder has rejected a step of the current round
}

// steps draws the rounds. Each starts with writes, so that --shrink can delete whole rounds.
func (s *sequence) steps(isLarge bool) []scenario.Step {
	s.builder = scenario.NewBuilder(s.spec.Members, nil, s.random)
	if s.isAged {
		s.age()
	}
	for n := range roundsPerSequence {
		writes := 20 + s.random.IntN(200)
		if isLarge && n == roundsPerSequence/2 {
			writes = largeHistory
		}
		s.add("writes: %d", writes)
		s.rounds.deal(s.random, s.try)
	}
	return s.builder.Steps()
}

// age makes every member rotate its WAL and purge the old file, which etcd does at its start and then every 30 seconds. The compaction and
// the defragmentation keep the following rounds fast.
func (s *sequence) age() {
	s.add("writes: %d", agingWrites)
	s.offer("compact")
	s.offer("defragment: all")
	s.add("restart: all")
}

// try draws the steps of a round until the builder accepts all of them, and reports whether it has. The cluster is then healthy.
func (s *sequence) try(r round) bool {
	const attempts = 8
	for range attempts {
		trial := *s
		trial.builder = s.builder.Clone()
		trial.changeDeck = s.changes.clone()
		trial.faultDeck = s.faults[r.kind].clone()
		trial.recoveryDeck = s.recoveries[r.kind].clone()
		r.draw(&trial)
		trial.endFaults()
		if !trial.isRejected && trial.builder.CanFinish() {
			s.builder = trial.builder
			s.progress = trial.progress
			s.changes = *trial.changeDeck
			s.faults[r.kind] = trial.faultDeck
			s.recoveries[r.kind] = trial.recoveryDeck
			return true
		}
	}
	return false
}

// endFaults appends the steps that make the cluster healthy. It omits a heal that has no effect, which a reproduction would warn of.
func (s *sequence) endFaults() {
	state := s.builder.State()
	hasFault := func(member string) bool { return len(state.FaultsOf(member)) > 0 }
	onlyLacksData := len(state.WithData()) < len(state.Members()) && !slices.ContainsFunc(state.WithData(), hasFault)
	for _, step := range state.Ending() {
		if step.Verb != scenario.Heal || !onlyLacksData {
			s.add("%s", step)
		}
	}
}

// offer appends a step if it is possible, and reports whether it is.
func (s *sequence) offer(text string) bool {
	step, err := scenario.ParseStep(text)
	return err == nil && spec.Suits(s.spec, step) && s.builder.Try(step)
}

// suits reports whether the cluster's settings allow a step.
func (s *sequence) suits(text string) bool {
	step, err := scenario.ParseStep(text)
	return err == nil && spec.Suits(s.spec, step)
}

// add appends a step that the round needs.
func (s *sequence) add(format string, args ...any) { s.require(s.offer(fmt.Sprintf(format, args...))) }

// require rejects the round unless a condition holds.
func (s *sequence) require(holds bool) { s.isRejected = s.isRejected || !holds }

// sometimes offers a step in one of n cases.
func (s *sequence) sometimes(n int, text string) {
	if s.oneIn(n) {
		s.offer(text)
	}
}

func (s *sequence) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func (s *sequence) oneOf(choices ...string) string { return choices[s.random.IntN(len(choices))] }

func (s *sequence) member() string { return s.oneOf(s.builder.State().Members()...) }

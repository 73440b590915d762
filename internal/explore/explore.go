// Package explore draws the rehearsals of "rehearse --duration". A rehearsal is a list of command-line flags, so it can be replayed.
//
// The sequence depends only on the Config, not on timing or results. It starts with the themes, in random order, and later returns to them
// in every third rehearsal. For each rehearsal, it draws several valid candidates and picks the one whose pairs of values have occurred
// least often.
package explore

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// Config describes an exploration.
type Config struct {
	Seed    uint64
	Shard   Shard
	Machine Machine
	// IsFixed reports whether the user has set a dimension, which is then not drawn.
	IsFixed func(Dimension) bool
	// Parse returns the rehearsal that the drawn arguments describe together with the user's flags, or an error if it is invalid.
	Parse func(args []string) (spec.Spec, error)
}

// Rehearsal is one element of the sequence.
type Rehearsal struct {
	// Args are the drawn arguments, without --seed.
	Args []string
	// Spec is the result of Config.Parse, with a seed of its own.
	Spec spec.Spec

	values  []string // one for each dimension; nil for a crash point
	isWrite bool     // see crashpoint.Point.IsWrite
}

// Explorer produces the sequence of rehearsals.
type Explorer struct {
	cfg        Config
	random     *rand.Rand
	dimensions []Dimension // without fixed dimensions and unsupported values
	themes     []theme
	skipped    []report.SkippedValue
	// fallback is the rehearsal with the fewest flaws that findFallback found. It is used if a search finds nothing, and searches reject
	// candidates that have more flaws.
	fallback Rehearsal
	position int          // the number of rehearsals drawn so far, in all shards
	drawn    map[pair]int // how often each pair occurred in them
}

// pair is a combination of two values from different dimensions.
type pair struct {
	first, second           int // indexes into Explorer.dimensions
	firstValue, secondValue string
}

const (
	// candidates is the number of valid rehearsals to choose from. With more, novelty would outweigh the weights in Dimension.Values.
	candidates = 12
	// maxAttempts limits the random draws in a search for valid rehearsals. Without fixed flags, about one draw in 100 is valid.
	maxAttempts = 20000
	// themeInterval is how often a theme is used, in rehearsals, after every theme has run once.
	themeInterval = 3
	// randomStream separates the explorer's random numbers from those of a rehearsal with the same seed.
	randomStream = 1 << 32
)

// ErrNoRehearsal means that the fixed flags allow no valid rehearsal.
var ErrNoRehearsal = errors.New("no valid rehearsal matches these flags")

// New returns an Explorer. If no valid rehearsal exists, the error wraps ErrNoRehearsal and the most frequent error of Config.Parse.
func New(cfg Config) (*Explorer, error) {
	e := &Explorer{cfg: cfg, random: rand.New(rand.NewPCG(cfg.Seed, randomStream)), themes: themes(), drawn: map[pair]int{}}
	for _, d := range dimensions() {
		if !cfg.IsFixed(d) {
			e.addDimension(d)
		}
	}
	e.random.Shuffle(len(e.themes), func(i, j int) { e.themes[i], e.themes[j] = e.themes[j], e.themes[i] })
	if err := e.findFallback(); err != nil {
		return nil, err
	}
	e.themes = slices.DeleteFunc(e.themes, func(t theme) bool { return !e.suits(t) || len(e.search(t, 1)) == 0 })
	return e, nil
}

// addDimension adds the values of a dimension that the machine supports, and records the others.
func (e *Explorer) addDimension(d Dimension) {
	d.Values = slices.DeleteFunc(d.Values, func(value string) bool {
		reason := e.cfg.Machine.unable(d, value)
		if reason != nil {
			e.skipped = append(e.skipped, report.SkippedValue{Setting: d.Name, Value: value, Reason: reason.Error()})
		}
		return reason != nil
	})
	e.dimensions = append(e.dimensions, d)
}

// findFallback sets e.fallback to the valid rehearsal with the fewest flaws in up to maxAttempts draws. It stops at the first rehearsal
// without flaws.
func (e *Explorer) findFallback() error {
	var commonest error
	rejections := map[string]int{}
	found := false
	for range maxAttempts {
		r, err := e.draw(e.dimensions)
		switch {
		case err != nil:
			if rejections[err.Error()]++; commonest == nil || rejections[err.Error()] > rejections[commonest.Error()] {
				commonest = err
			}
		case !found || flaws(r.Spec) < flaws(e.fallback.Spec):
			e.fallback = r
			found = true
		}
		if found && flaws(e.fallback.Spec) == 0 {
			break
		}
	}
	if !found {
		return fmt.Errorf("%w: %w", ErrNoRehearsal, commonest)
	}
	return nil
}

// Next returns the shard's next rehearsal.
func (e *Explorer) Next() Rehearsal {
	for {
		r := e.pick()
		if e.position++; e.cfg.Shard.includes(e.position) {
			return r
		}
	}
}

// pick returns the next rehearsal of the whole sequence.
func (e *Explorer) pick() Rehearsal {
	best := e.fallback
	bestNovelty := -1.0
	for _, r := range e.search(e.nextTheme(), candidates) {
		if novelty := e.novelty(r); novelty > bestNovelty {
			best = r
			bestNovelty = novelty
		}
	}
	for _, p := range best.pairs() {
		e.drawn[p]++
	}
	best.Spec.Seed = uint64(e.random.Uint32()) // short enough to retype
	return best
}

// nextTheme returns the theme of the next rehearsal, or nil if it has none.
func (e *Explorer) nextTheme() theme {
	afterThemes := e.position - len(e.themes) + 1
	switch {
	case afterThemes <= 0:
		return e.themes[e.position]
	case len(e.themes) > 0 && afterThemes%themeInterval == 0:
		return e.themes[(afterThemes/themeInterval-1)%len(e.themes)]
	}
	return nil
}

// suits reports whether a theme's fault, recovery method and history can occur: they are supported, and the user has not chosen others.
func (e *Explorer) suits(t theme) bool {
	for _, name := range []string{"fault", "recovery", "history"} {
		alternatives, isSet := t[name]
		if isSet && !slices.ContainsFunc(strings.Split(alternatives, "|"), func(value string) bool { return e.canHave(name, value) }) {
			return false
		}
	}
	return true
}

// canHave reports whether a flag's value is drawn, or is the one that the user has chosen.
func (e *Explorer) canHave(name, value string) bool {
	if i := slices.IndexFunc(e.dimensions, func(d Dimension) bool { return d.Name == name }); i >= 0 {
		return slices.Contains(e.dimensions[i].Values, value)
	}
	s, err := e.cfg.Parse(slices.Concat(e.fallback.Args, []string{"--" + name, value}))
	return err == nil && s == e.fallback.Spec
}

// search returns up to limit valid rehearsals with the theme.
func (e *Explorer) search(t theme, limit int) (found []Rehearsal) {
	dimensions := slices.Clone(e.dimensions)
	for i, d := range dimensions {
		dimensions[i].Values = t.choices(d)
	}
	for attempt := 0; attempt < maxAttempts && len(found) < limit; attempt++ {
		if r, err := e.draw(dimensions); err == nil && flaws(r.Spec) <= flaws(e.fallback.Spec) {
			found = append(found, r)
		}
	}
	return found
}

// draw returns a random rehearsal with one value of each dimension.
func (e *Explorer) draw(dimensions []Dimension) (r Rehearsal, err error) {
	for _, d := range dimensions {
		value := d.Values[e.random.IntN(len(d.Values))]
		r.values = append(r.values, value)
		r.Args = append(r.Args, d.args(value)...)
	}
	r.Spec, err = e.cfg.Parse(r.Args)
	return r, err
}

// novelty scores a rehearsal. A pair that has not occurred counts 1, and other pairs count much less.
func (e *Explorer) novelty(r Rehearsal) (score float64) {
	for _, p := range r.pairs() {
		occurrences := float64(e.drawn[p] + 1)
		score += 1 / (occurrences * occurrences)
	}
	return score
}

// pairs returns every pair of the rehearsal's values.
func (r Rehearsal) pairs() (pairs []pair) {
	for i, first := range r.values {
		for j := i + 1; j < len(r.values); j++ {
			pairs = append(pairs, pair{first: i, second: j, firstValue: first, secondValue: r.values[j]})
		}
	}
	return pairs
}

// Coverage counts the values and the distinct pairs of values in the given rehearsals.
func (e *Explorer) Coverage(rehearsals []Rehearsal) report.Coverage {
	pairs := map[pair]bool{}
	for _, r := range rehearsals {
		for _, p := range r.pairs() {
			pairs[p] = true
		}
	}
	coverage := report.Coverage{Pairs: len(pairs), Skipped: e.skipped}
	for i, d := range e.dimensions {
		setting := report.SettingCoverage{Name: d.Name}
		for _, value := range slices.Compact(slices.Clone(d.Values)) {
			count := report.ValueCount{Value: value}
			for _, r := range rehearsals {
				if r.values[i] == value {
					count.Rehearsals++
				}
			}
			setting.Values = append(setting.Values, count)
		}
		coverage.Settings = append(coverage.Settings, setting)
	}
	return coverage
}

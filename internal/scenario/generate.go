package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The length of a generated scenario.
const (
	minGeneratedSteps = 5
	maxGeneratedSteps = 15
)

// generator draws steps, and keeps those that its builder accepts.
type generator struct {
	random     *rand.Rand
	faults     []faults.Fault
	partitions bool
	builder    *Builder
	backups    []string
	bump       uint64 // the sum of the bumps so far
}

// Generate returns a random scenario of 5 to 15 steps that a correct etcd passes. It uses only the faults for which supports
// returns true. The same arguments give the same scenario.
func Generate(seed uint64, supports func(faults.Traits) bool) Scenario {
	random := rand.New(rand.NewPCG(seed, 0))
	size := []int{3, 3, 3, 3, 5, 5, 4, 1}[random.IntN(8)]
	s := Scenario{Name: fmt.Sprintf("generated from seed %d", seed), Settings: []Setting{{Flag: "members", Value: strconv.Itoa(size)}}}
	if size > 1 {
		names := numbered(size)
		s.Zones = []Zone{{Name: "east", Members: names[:size/2+1]}, {Name: "west", Members: names[size/2+1:]}}
	}
	for s.Steps == nil { // the steps can lead to a state from which no recovery is possible
		s.Steps = newGenerator(random, size, s.Zones, supports).steps(minGeneratedSteps + random.IntN(maxGeneratedSteps-minGeneratedSteps+1))
	}
	return s
}

func newGenerator(random *rand.Rand, size int, zones []Zone, supports func(faults.Traits) bool) *generator {
	g := &generator{random: random, builder: NewBuilder(size, zones, random)}
	for _, name := range faults.Names() {
		fault, err := faults.Parse(name, faults.All)
		switch {
		case err != nil || !supports(fault.Traits()):
		case name == string(Partition):
			g.partitions = true
		case name == "lag" || name == "lose-node": // the first takes minutes, and the second needs the user's command
		case name == "kill" || name == "wipe":
			g.faults = append(g.faults, fault, fault, fault)
		default:
			g.faults = append(g.faults, fault)
		}
	}
	return g
}

// steps returns n steps after which the cluster can be verified, or nil if it finds none.
func (g *generator) steps(n int) (steps []Step) {
	const maxDraws = 1000
	for range maxDraws {
		step := g.draw()
		trial := g.builder.Clone()
		if !trial.Try(step) || len(steps) == n-1 && !trial.CanFinish() {
			continue
		}
		g.builder = trial
		if step.Verb == Backup || step.Verb == CopyDB {
			g.backups = append(g.backups, step.Backup)
		}
		g.bump += step.Bump
		if steps = append(steps, step); len(steps) == n {
			return steps
		}
	}
	return nil
}

// draw returns a random step, which may be impossible.
func (g *generator) draw() Step {
	switch percent := g.random.IntN(100); {
	case percent < 26:
		return Step{Verb: Inject, Fault: oneOf(g.random, g.faults...), Target: g.target()}
	case percent < 31 && g.partitions:
		return Step{Verb: Partition, Target: g.target()}
	case percent < 34 && g.partitions:
		return Step{Verb: Cut, Target: oneOf(g.random, Target{leader, follower}, Target{g.member(), g.member()})}
	case percent < 48:
		return Step{Verb: Heal, Target: oneOf(g.random, Everyone(), g.target())}
	case percent < 54:
		return Step{Verb: oneOf(g.random, Replace, Replace, Remove), Target: oneOf(g.random, Target{g.member()}, Target{leader})}
	case percent < 56:
		return Step{Verb: Add, Target: Target{g.member()}}
	case percent < 61:
		return oneOf(g.random, Step{Verb: MoveLeader, Target: g.target()}, Step{Verb: Compact}, Step{Verb: Defragment, Target: g.target()})
	case percent < 72:
		return Step{
			Verb:   oneOf(g.random, Backup, Backup, CopyDB),
			Backup: fmt.Sprintf("b%d", len(g.backups)+1),
			Target: oneOf(g.random, nil, Target{g.member()}),
		}
	case percent < 88:
		return g.recovery()
	case percent < 94:
		return oneOf(g.random, Step{Verb: Writes, Writes: 50 + g.random.Int64N(200)}, Step{Verb: Wait, Wait: time.Second})
	}
	return Step{Verb: Expect, Quorum: g.random.IntN(3) == 0}
}

// recovery returns a Restore or a Recover step.
func (g *generator) recovery() Step {
	step := Step{Verb: Restore}
	if g.random.IntN(3) == 0 {
		step = Step{Verb: Recover, Method: recovery.Route(oneOf(g.random, methods()...))}
	}
	if !step.Restores() || len(g.backups) == 0 {
		return step
	}
	step.Backup = oneOf(g.random, g.backups...)
	step.Target = oneOf(g.random, nil, nil, nil, Target{"3"}, Target{"west"})
	if g.random.IntN(4) == 0 {
		step.Bump = g.bump + recovery.UsualBump // above every revision so far
	}
	return step
}

func (g *generator) member() string { return fmt.Sprintf("m%d", 1+g.random.IntN(6)) }

func (g *generator) target() Target {
	return Target{oneOf(g.random, slices.Concat(targetWords(), []string{"east", "west"}, numbered(5), numbered(3))...)}
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

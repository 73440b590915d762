package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// attempts is the number of ways in which Check tries to make the choices that the steps leave open.
const attempts = 200

// Check returns an *Error for the first step that is impossible in a cluster of the given size, whichever members its target and the
// earlier ones select. A scenario that passes can still become impossible when it runs.
func (s Scenario) Check(size int) error {
	if err := s.checkZones(size); err != nil {
		return err
	}
	furthest := -1
	var reason error
	for attempt := range uint64(attempts) {
		done, err := s.simulate(size, rand.New(rand.NewPCG(attempt, 0))).run(s.Steps)
		if err == nil {
			return nil
		}
		if done > furthest {
			furthest = done
			reason = err
		}
	}
	step := s.Steps[furthest]
	return ErrorAt(step.Line, fmt.Errorf("%q is impossible: %w", step.String(), reason))
}

// checkZones returns an error if a zone lists a member that never exists.
func (s Scenario) checkZones(size int) error {
	known := slices.Concat(numbered(size), s.Joiners(), s.Successors(size))
	for _, step := range s.Steps {
		if step.Restores() && step.Target != nil {
			restored, _ := strconv.Atoi(step.Target[0])
			known = slices.Concat(known, step.Target, numbered(restored))
		}
	}
	for _, zone := range s.Zones {
		for _, name := range zone.Members {
			if !slices.Contains(known, name) && !slices.Contains(known, zone.Name) {
				reason := fmt.Errorf("the zone %s lists %s, but the cluster has %d members", zone.Name, name, size)
				return ErrorAt(zone.Line, problem.Next(reason, "Set members, or add %s in a step", name))
			}
		}
	}
	return nil
}

// simulation applies steps to a state without a cluster. It makes the choices that would depend on etcd at random.
type simulation struct {
	state  *State
	random *rand.Rand
	leader string // empty if it is unknown
}

func newSimulation(size int, zones []Zone, random *rand.Rand) *simulation {
	return &simulation{state: NewState(size, zones), random: random}
}

// simulate returns a simulation of the cluster on which the scenario starts.
func (s Scenario) simulate(size int, random *rand.Rand) *simulation {
	sim := newSimulation(size, s.Zones, random)
	sim.state.SetUp(s.Setup)
	return sim
}

// run applies the steps until one is impossible, and returns how many it has applied.
func (s *simulation) run(steps []Step) (int, error) {
	for i, step := range steps {
		if _, err := s.do(step); err != nil {
			return i, err
		}
	}
	return len(steps), nil
}

// do applies a step and returns its elementary steps. After an error, the state is unchanged.
func (s *simulation) do(step Step) ([]Step, error) {
	steps, err := s.state.Expand(step, Chooser{
		Random: s.random,
		Newest: func(candidates []string) (string, error) {
			responding := slices.DeleteFunc(slices.Clone(candidates), func(name string) bool { return !s.state.member(name).responds() })
			if len(responding) == 0 { // which member's files are used makes no later step impossible
				return candidates[0], nil
			}
			return oneOf(s.random, responding...), nil
		},
		Leader: func(candidates []string) (string, error) {
			if slices.Contains(candidates, s.leader) {
				return s.leader, nil
			}
			return oneOf(s.random, candidates...), nil
		},
	})
	for _, step := range steps {
		s.state.Apply(step)
		s.state.Settle()
		switch {
		case step.Verb == MoveLeader:
			s.leader = step.Target[0]
		case slices.Contains([]Verb{Restart, Upgrade, Downgrade}, step.Verb) && step.Target[0] == s.leader:
			s.leader = ""
		case step.EndsHistory() || s.state.Quorum() != Kept || !slices.Contains(s.state.Connected(), s.leader):
			s.leader = ""
		}
	}
	return steps, err
}

func oneOf(random *rand.Rand, choices ...string) string { return choices[random.IntN(len(choices))] }

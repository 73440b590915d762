package faults

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

// sequence applies several faults to the same victims. Each fault starts when the previous one has taken effect.
type sequence []Injury

// Traits returns the traits of the last fault, combined with the names, the requirements and the lasting effects of all faults.
func (s sequence) Traits() Traits {
	combined := s[len(s)-1].Traits()
	var names, effects, commands []string
	destroysWAL := false
	degrades := true
	for _, injury := range s {
		traits := injury.Traits()
		destroysWAL = destroysWAL || traits.Destroys && !traits.SparesWAL
		names = append(names, traits.Name)
		effects = append(effects, traits.Past)
		commands = append(commands, traits.ByHand)
		combined.Damages = traits.Damages || (combined.Damages && !traits.Destroys) // a wipe also deletes the corrupt files
		combined.Destroys = combined.Destroys || traits.Destroys
		combined.Answers = combined.Answers && traits.Answers
		combined.Bearable = combined.Bearable && traits.Bearable
		degrades = degrades && traits.Degrades()
		combined.TearsWAL = (combined.TearsWAL || traits.TearsWAL) && !combined.Destroys
		combined.Pauses = combined.Pauses || traits.Pauses
		combined.FaultyDisks = combined.FaultyDisks || traits.FaultyDisks
		combined.SlowNetwork = combined.SlowNetwork || traits.SlowNetwork
		combined.Partitions = combined.Partitions || traits.Partitions
		combined.NeedsTLS = combined.NeedsTLS || traits.NeedsTLS
		combined.Loss = max(combined.Loss, traits.Loss)
		if traits.Delay > combined.Delay {
			combined.Delay = traits.Delay
			combined.Jitter = traits.Jitter
		}
		combined.MinValueBytes = max(combined.MinValueBytes, traits.MinValueBytes)
	}
	combined.mayOverwhelm = degrades && !combined.Bearable
	combined.SparesWAL = combined.Destroys && !destroysWAL
	combined.Name = strings.Join(names, ",")
	combined.Past = strings.Join(effects, ", then ")
	combined.ByHand = strings.Join(commands, "; ")
	combined.checkSupport = func(a harness.Abilities) error {
		var errs []error
		for _, injury := range s {
			err := injury.Traits().Unable(a)
			if err != nil && !slices.ContainsFunc(errs, func(earlier error) bool { return errors.Is(earlier, err) }) {
				errs = append(errs, err)
			}
		}
		return errors.Join(errs...)
	}
	return combined
}

// Hit starts the first fault. Took applies the rest.
func (s sequence) Hit(ctx context.Context, v Victim) error { return s[0].Hit(ctx, v) }

// Took waits for the first fault to take effect, and then applies each remaining fault. It stops at the first error.
func (s sequence) Took(ctx context.Context, v Victim) error {
	if err := s[0].Took(ctx, v); err != nil {
		return err
	}
	for i, injury := range s[1:] {
		_, onlyKills := injury.(destructiveFault) // its Took destroys the data, which also works after a power loss, for example
		if !onlyKills || s[i].Traits().ComesBack || !exitsWithin(ctx, v, time.Second) {
			if err := injury.Hit(ctx, v); err != nil {
				return err
			}
		}
		if err := injury.Took(ctx, v); err != nil {
			return err
		}
	}
	return nil
}

// Heal undoes the faults in reverse order.
func (s sequence) Heal(ctx context.Context, v Victim) error {
	var errs []error
	for _, injury := range slices.Backward(s) {
		errs = append(errs, injury.Heal(ctx, v))
	}
	return errors.Join(errs...)
}

package faults

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// silencing keeps the process alive but stops its answers until it is healed.
type silencing struct {
	traits    Traits
	hit, heal harness.Signal
	// moves is set if the victim may come back at another address. Another member can have its old one, so nobody asks there whether
	// the victim must be healed.
	moves bool
}

func (s silencing) Traits() Traits { return s.traits }

func (s silencing) Hit(ctx context.Context, v Victim) error { return v.Signal(ctx, s.hit) }

func (s silencing) Took(ctx context.Context, v Victim) error {
	return await.Until(ctx, await.Condition{Name: v.Name() + " " + s.traits.Past, Timeout: 10 * time.Second}, func(ctx context.Context) error {
		return silentFor(ctx, v.Member, 500*time.Millisecond)
	})
}

func (s silencing) Heal(ctx context.Context, v Victim) error {
	if s.moves {
		return v.Signal(ctx, s.heal)
	}
	switch err := silentFor(ctx, v.Member, 500*time.Millisecond); {
	case errors.Is(err, errAnswered): // not hit, or healed already
		return nil
	case err != nil:
		return err
	}
	return v.Signal(ctx, s.heal)
}

var errAnswered = errors.New("it still answers")

// silentFor returns nil if the member leaves a status request unanswered for this long, and errAnswered if it does answer.
func silentFor(ctx context.Context, m *harness.Member, d time.Duration) error {
	probe, err := m.Probe(ctx)
	if err != nil {
		return err
	}
	defer probe.Close()
	asked, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	if _, err := probe.Health(asked); err == nil {
		return fmt.Errorf("%s: %w", m.Name(), errAnswered)
	}
	return ctx.Err()
}

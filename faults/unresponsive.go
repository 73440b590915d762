package faults

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// unresponsiveTimeout is how long a victim may keep responding after the fault was injected.
	unresponsiveTimeout = 10 * time.Second
	// statusTimeout is how long a status request must go unanswered for a member to be considered unresponsive.
	statusTimeout = 500 * time.Millisecond
	// repeatedStatusTimeout replaces statusTimeout once a victim has responded despite the fault. Among many requests, one may just be slow.
	repeatedStatusTimeout = 5 * time.Second
)

// unresponsiveFault stops a victim from responding until the fault is healed. The process keeps running.
type unresponsiveFault struct {
	traits Traits
	inject harness.Signal // starts the fault
	heal   harness.Signal // undoes the fault
	// addressMayChange indicates that the victim can rejoin with a different address. A different member may then have its old address, so
	// Heal must not use that address to check whether the victim needs healing.
	addressMayChange bool
}

func (f unresponsiveFault) Traits() Traits { return f.traits }

func (f unresponsiveFault) Hit(ctx context.Context, v Victim) error { return v.Signal(ctx, f.inject) }

// Took checks the victim's state, if the runtime can observe it, and waits until the victim does not respond. Silence alone could also be
// due to a different fault or a busy machine.
func (f unresponsiveFault) Took(ctx context.Context, v Victim) error {
	if err := v.ConfirmSignal(ctx, f.inject); err != nil && !errors.Is(err, harness.ErrUnsupported) {
		return err
	}
	condition := await.Condition{Name: v.Name() + " to be " + f.traits.Past, Timeout: unresponsiveTimeout}
	timeout := statusTimeout
	return await.Until(ctx, condition, func(ctx context.Context) error {
		err := checkUnresponsive(ctx, v.Member, timeout)
		if errors.Is(err, errResponded) {
			timeout = repeatedStatusTimeout
		}
		return err
	})
}

func (f unresponsiveFault) Heal(ctx context.Context, v Victim) error {
	if f.addressMayChange {
		return v.Signal(ctx, f.heal)
	}
	switch err := checkUnresponsive(ctx, v.Member, statusTimeout); {
	case errors.Is(err, errResponded): // the fault was never applied or is already healed
		return nil
	case err != nil:
		return err
	}
	return v.Signal(ctx, f.heal)
}

var errResponded = errors.New("the member still responds")

// checkUnresponsive returns nil if a status request to the member does not succeed within timeout. If the member responds, the error wraps
// errResponded.
func checkUnresponsive(ctx context.Context, m *harness.Member, timeout time.Duration) error {
	probe, err := m.Probe(ctx)
	if err != nil {
		return err
	}
	defer probe.Close()
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if _, err := probe.Health(requestCtx); err == nil {
		return fmt.Errorf("%s: %w", m.Name(), errResponded)
	}
	return await.Err(ctx)
}

package faults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// exitTimeout is how long a member may take to exit. A pending linearizable read can delay a graceful shutdown by several seconds.
	exitTimeout = 30 * time.Second
	// effectTimeout is how long to wait for a disk or network fault to affect an operation. Under load, it takes less than a second.
	effectTimeout = 30 * time.Second
)

// Victim is a member that was selected for a fault.
type Victim struct {
	*harness.Member
	// Victims lists all selected members, including this one.
	Victims []*harness.Member
	// Spared lists the members that were not selected.
	Spared []*harness.Member
	// Index is this member's position in Victims.
	Index int
	// Random is this victim's own random number generator, seeded from Scene.Pick.
	Random *rand.Rand
	// BeforeErase, if set, is called with the stopped member immediately before its data is destroyed.
	BeforeErase func(ctx context.Context, m *harness.Member) error
}

// randomDuration returns a duration in [0, limit) that is determined by the run's seed.
func (v Victim) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(v.Random.Int64N(int64(limit)))
}

// waitForExit waits until the victim's process has exited.
func waitForExit(ctx context.Context, v Victim) error {
	timeout := election.Allow(exitTimeout, v.ElectionTimeout())
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the process is still running after %s", timeout))
	defer cancel()
	_, err := v.Wait(ctx)
	return err
}

// exitsWithin waits for up to timeout and reports whether the victim's process has exited.
func exitsWithin(ctx context.Context, v Victim, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err := v.Wait(ctx)
	return err == nil
}

// restart starts the victim unless it is already running.
func restart(ctx context.Context, v Victim) error {
	if _, err := v.Endpoint(ctx); err == nil {
		return nil
	}
	return v.Start(ctx)
}

// waitForEffect waits until count, which returns the number of operations or packets that a fault has affected, is not zero.
func waitForEffect(ctx context.Context, name string, count func(context.Context) (int, error)) error {
	return await.Until(ctx, await.Condition{Name: name, Timeout: effectTimeout}, func(ctx context.Context) error {
		n, err := count(ctx)
		if err == nil && n == 0 {
			return errors.New("the fault has had no effect yet")
		}
		return err
	})
}

// checkDatabaseDeleted returns an error unless the victim's database file is confirmed to be gone.
func checkDatabaseDeleted(ctx context.Context, v Victim) error {
	err := v.Disk().Fetch(ctx, databasePath, io.Discard)
	if err == nil {
		return fmt.Errorf("the database of %s still exists", v.Name())
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("confirm that the database of %s was deleted: %w", v.Name(), err)
	}
	return nil
}

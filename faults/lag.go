package faults

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Lag freezes the victims until the others have discarded what they miss of the raft log: once thawed, they are sent a snapshot. Somebody
// must write meanwhile, and a small --snapshot-count makes it quick. It needs a quorum that goes on.
func Lag(target Target) Fault { return New(lagging{pausing()}, target) }

// lagWithin bounds the wait. With etcd's defaults the log is kept for 15,000 writes and more.
const lagWithin = 5 * time.Minute

// lagging is a pause that lasts long enough.
type lagging struct{ silencing }

func (l lagging) Traits() Traits {
	traits := l.silencing.Traits()
	traits.Name, traits.Past = "lag", "left behind"
	return traits
}

func (l lagging) Took(ctx context.Context, v Victim) error {
	if err := l.silencing.Took(ctx, v); err != nil {
		return err
	}
	if len(v.Spared) == 0 {
		return errors.New("nobody is left to write while the victims lag")
	}
	kept, err := keptEntries(ctx, v)
	if err != nil {
		return err
	}
	health, err := healthOf(ctx, v.Spared[0])
	if err != nil {
		return err
	}
	needed := health.Applied + kept
	return await.Until(ctx, await.Condition{Name: v.Name() + " to need a snapshot", Interval: 50 * time.Millisecond, Timeout: lagWithin},
		func(ctx context.Context) error {
			health, err := healthOf(ctx, v.Spared[0])
			if err == nil && health.Applied <= needed {
				err = fmt.Errorf("the other members are at log entry %d; this needs more than %d", health.Applied, needed)
			}
			return err
		})
}

// keeping is what etcd logs at its start: after how many entries it writes a raft snapshot, and how many entries before that it keeps.
// counting is the same in the log of etcd 3.4, which always keeps keptBy34 (DefaultSnapshotCatchUpEntries in its etcdserver/server.go).
var (
	keeping  = regexp.MustCompile(`"snapshot-count":(\d+),.*"snapshot-catchup-entries":(\d+)`)
	counting = regexp.MustCompile(`embed: snapshot count = (\d+)`)
)

const keptBy34 = "5000"

// keptEntries is the most that a member has in its raft log.
func keptEntries(ctx context.Context, v Victim) (uint64, error) {
	for _, text := range []string{`"snapshot-catchup-entries"`, "embed: snapshot count = "} {
		line, err := v.Said(ctx, text)
		if err != nil {
			return 0, err
		}
		if line != "" {
			return keptBy(line)
		}
	}
	return 0, fmt.Errorf("the log of %s does not say how many entries it keeps", v.Name())
}

// keptBy reads that number from a line of the log.
func keptBy(line string) (kept uint64, err error) {
	match := keeping.FindStringSubmatch(line)
	if counted := counting.FindStringSubmatch(line); counted != nil {
		match = append(counted, keptBy34)
	}
	if match == nil {
		return 0, fmt.Errorf("the log does not say how many entries are kept: %s", line)
	}
	for _, number := range match[1:] {
		entries, err := strconv.ParseUint(number, 10, 64)
		if err != nil {
			return 0, err
		}
		kept += entries
	}
	return kept, nil
}

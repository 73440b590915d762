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

// Lag freezes the victims until the other members have discarded the Raft log entries that the victims are missing, so that the victims
// need a snapshot when they resume. The other members must keep quorum and receive writes in the meantime. A small --snapshot-count speeds
// this up.
func Lag(target Target) Fault { return New(newLagFault(), target) }

// lagTimeout is how long to wait for the log entries to be discarded. With etcd's defaults, that takes 15,000 writes or more.
const lagTimeout = 5 * time.Minute

// lagFault is a pause that lasts until the victim needs a snapshot.
type lagFault struct{ unresponsiveFault }

func newLagFault() lagFault { return lagFault{unresponsiveFault: newPauseFault()} }

func (f lagFault) Traits() Traits {
	traits := f.unresponsiveFault.Traits()
	traits.Name = "lag"
	traits.Past = "left behind"
	return traits
}

func (f lagFault) Took(ctx context.Context, v Victim) error {
	if err := f.unresponsiveFault.Took(ctx, v); err != nil {
		return err
	}
	if len(v.Spared) == 0 {
		return errors.New("the lag fault requires at least one unaffected member to accept writes")
	}
	maxEntries, err := maxLogEntries(ctx, v)
	if err != nil {
		return err
	}
	health, err := await.Get(ctx, await.Request{Name: "the status of " + v.Spared[0].Name()}, v.Spared[0].Health)
	if err != nil {
		return err
	}
	// The frozen victim stopped at about the current index. Once the other members have applied more entries than a log can hold, the next
	// entry that the victim needs is no longer in their logs.
	threshold := health.Applied + maxEntries
	return await.Retry(ctx, await.Request{Name: v.Name() + " to need a snapshot", Patience: lagTimeout},
		func(ctx context.Context) error {
			health, err := v.Spared[0].Health(ctx)
			if err == nil && health.Applied <= threshold {
				err = fmt.Errorf("%s has applied Raft index %d, but must exceed index %d for %s to need a snapshot",
					v.Spared[0].Name(), health.Applied, threshold, v.Name())
			}
			return err
		})
}

// Patterns for the settings that etcd logs at startup: the number of entries between Raft snapshots, and the number of entries that it
// retains before a snapshot. etcd 3.4 logs only the first setting.
var (
	snapshotSettings = regexp.MustCompile(`"snapshot-count":(?P<count>\d+),.*"snapshot-catchup-entries":(?P<catchUp>\d+)`)
	snapshotCount34  = regexp.MustCompile(`embed: snapshot count = (?P<count>\d+)`)
)

// catchUpEntries34 is the number of entries that etcd 3.4 always retains (etcdserver/server.go, DefaultSnapshotCatchUpEntries).
const catchUpEntries34 = 5000

// maxLogEntries returns the maximum length of a member's Raft log, based on the settings in the victim's startup log.
func maxLogEntries(ctx context.Context, v Victim) (uint64, error) {
	for _, text := range []string{`"snapshot-catchup-entries"`, "embed: snapshot count = "} {
		line, err := v.Said(ctx, text)
		if err != nil {
			return 0, err
		}
		if line != "" {
			return parseMaxLogEntries(line)
		}
	}
	return 0, fmt.Errorf("the log of %s does not contain its snapshot settings", v.Name())
}

// parseMaxLogEntries returns the sum of the snapshot count and the catch-up entries in a startup log line.
func parseMaxLogEntries(line string) (uint64, error) {
	if snapshotCount34.MatchString(line) {
		count, err := parseGroup(snapshotCount34, "count", line)
		return count + catchUpEntries34, err
	}
	count, err := parseGroup(snapshotSettings, "count", line)
	if err != nil {
		return 0, err
	}
	catchUp, err := parseGroup(snapshotSettings, "catchUp", line)
	return count + catchUp, err
}

// parseGroup returns the number that the named group of pattern matches in a startup log line.
func parseGroup(pattern *regexp.Regexp, group, line string) (uint64, error) {
	match := pattern.FindStringSubmatch(line)
	if match == nil {
		return 0, fmt.Errorf("no snapshot settings in log line: %s", line)
	}
	return strconv.ParseUint(match[pattern.SubexpIndex(group)], 10, 64)
}

package diagnose

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/collect/probe"
	"github.com/etcd-drill/etcd-drill/internal/etcd/metrics"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// This file shows what else is wrong if the files are intact. Nothing in it affects the condition.

const (
	// recently limits the time between exits that show a restart to have failed. It is twice the kubelet's longest back-off.
	recently = 10 * time.Minute
	// syncWatchTime is how long a member that has had slow syncs is observed.
	syncWatchTime = 3 * time.Second
	// slowAverage is etcd's default heartbeat interval.
	slowAverage = 100 * time.Millisecond
	// manyLeaderChanges is more than a rolling restart of three members causes.
	manyLeaderChanges = 4
)

// restartSteps returns the steps for the member on this host if it is Stopped or Hung. They do not repeat what has just failed.
func (c cluster) restartSteps() []Step {
	h := c.Host
	local := c.members.local()
	blamesData := Step{Text: "If the log blames its data:", Script: c.diagnoseHere(members{local}), Alternative: true}
	if slices.Contains(c.storedAlarms(), "NOSPACE") {
		blamesData.Text = "If the log blames its data, and not only a lack of space:"
	}
	switch d := h.Distribution; {
	case local.is(Hung) && h.Data.Holder.isForeign():
		return []Step{{Text: fmt.Sprintf("etcd cannot start while %s has locked its database, so a restart will not help. Unless that "+
			"process is the member itself, stop it.", h.Data.Holder)}, c.again()}
	case local.is(Stopped) && len(h.startObstacles()) > 0:
		return c.startOldBuild(blamesData)
	case local.is(Stopped) && c.hasFailedAgain():
		start := c.start("start", "Once the cause is fixed, start it.")
		start.Alternative = true
		return []Step{{Text: c.describeStopped() + " It has stopped again after a restart. " + c.findCause()}, start, blamesData, c.again()}
	case local.is(Stopped) && d != nil && h.Supervisor.IsActive:
		return []Step{{Text: fmt.Sprintf("%s %s is running, but has not started etcd. To find out why, %s.",
			c.describeStopped(), d.Title, c.readSupervisorLogs())}, blamesData, c.again()}
	}
	step := c.start("start", c.describeStopped()+" Start it.")
	if local.is(Hung) {
		step = c.start("start", local.Name+" has locked its data, but does not respond. Unless its log shows that it is still starting, "+
			"restart it.", h.Commands.Stop)
	}
	if h.Distribution != nil && h.Supervisor.Unit != "" {
		step.Text += fmt.Sprintf(" The unit %s runs it (`systemctl restart %[1]s`).", h.Supervisor.Unit)
	}
	blamesData.Text = "If it fails again, read its log" + c.logCommand() + ". " + blamesData.Text
	return slices.Concat([]Step{step}, c.alarmSteps(), []Step{blamesData, c.again()})
}

// hasFailedAgain reports whether the log shows that etcd has just been restarted after an exit, and has exited again.
func (c cluster) hasFailedAgain() bool {
	exit := c.Host.Failure.Exit
	if exit.IsRequested || exit.Time.IsZero() || c.Host.Data.wasSetAsideAfter(exit.Time) {
		return false
	}
	return c.Now.Sub(exit.Time) < recently && exit.Time.Sub(exit.Previous) < recently
}

// wasSetAsideAfter reports whether a script has set aside the files that the member had at a time.
func (d Data) wasSetAsideAfter(t time.Time) bool {
	return slices.ContainsFunc(d.Kept, func(dir string) bool {
		moved, err := time.Parse(stampLayout, strings.TrimPrefix(filepath.Base(dir), oldDataPrefix))
		return err == nil && moved.After(t)
	})
}

// findCause returns the advice for an etcd that keeps exiting.
func (c cluster) findCause() string {
	if signal := c.Host.Failure.Exit.Signal; signal != "" {
		return fmt.Sprintf("To find out why it receives %s, %s, and check `dmesg`.", signal, c.readSupervisorLogs())
	}
	return "Read its log" + c.logCommand() + "."
}

// readSupervisorLogs returns the clause that leads to the logs of whatever starts and stops etcd.
func (c cluster) readSupervisorLogs() string {
	var quoted []string
	for _, command := range c.Host.Supervisor.Logs {
		quoted = append(quoted, "`"+command+"`")
	}
	if len(quoted) == 0 {
		return "read its log" + c.logCommand()
	}
	return "run " + series(quoted)
}

// Process is a process on this host. PID is 0 if it is unknown, and Name may be empty.
type Process struct {
	PID  int
	Name string
}

func (p Process) String() string {
	if p.Name == "" {
		return fmt.Sprint("process ", p.PID)
	}
	return fmt.Sprintf("process %d (%s)", p.PID, p.Name)
}

// isForeign reports whether the process has a name that a member does not usually have. k3s runs etcd in its own process.
func (p Process) isForeign() bool {
	if p.Name == "etcdutl" || p.Name == "etcdctl" {
		return true
	}
	return p.Name != "" && !strings.HasPrefix(p.Name, "etcd") && !strings.HasPrefix(p.Name, "k3s")
}

// stopByHand returns the advice to release the database's lock, on a host without commands for etcd.
func (c cluster) stopByHand() string {
	if holder := c.Host.Data.Holder; holder.isForeign() {
		return fmt.Sprintf("Stop etcd on this host, and %s, which has locked its database.", holder)
	}
	return "Stop etcd on this host."
}

// stopNotes says what has stopped the member on this host, or what keeps it from starting.
func (c cluster) stopNotes() (notes []string) {
	h := c.Host
	if c.members.local().running {
		return nil
	}
	switch exit := h.Failure.Exit; {
	case exit.Signal != "" && exit.IsRequested:
		notes = append(notes, fmt.Sprintf("systemd was asked to stop etcd, and sent the signal %s%s.", exit.Signal, at(exit.Time)))
	case exit.Signal != "":
		notes = append(notes, fmt.Sprintf("The signal %s stopped etcd%s.", exit.Signal, at(exit.Time)))
	}
	if h.Data.Holder.PID > 0 {
		notes = append(notes, fmt.Sprintf("The database is locked by %s.", h.Data.Holder))
	}
	return notes
}

// at returns the end of a sentence that says when something happened, or "".
func at(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return " at " + t.UTC().Format(time.RFC3339)
}

func hasSlowSyncs(h metrics.History) bool {
	return h.SlowSyncs > 0 || h.Syncs > 0 && averageSync(h) >= slowAverage
}

func averageSync(h metrics.History) time.Duration {
	return (h.SyncTime / time.Duration(h.Syncs)).Round(time.Millisecond)
}

// reading is what the metrics at a client URL have shown.
type reading struct {
	name, url string
	metrics.History
}

// readings returns the members' counters. A member whose disk has stalled may serve only those, and is then known only by its URL.
func (c cluster) readings() (all []reading) {
	for _, m := range c.members {
		if r := c.Responses[m.ClientURL]; m.responds() || errors.Is(r.Err, probe.ErrSilent) {
			all = append(all, reading{m.Name, m.ClientURL, r.History})
		}
	}
	for _, url := range c.URLs {
		if r := c.Responses[url]; errors.Is(r.Err, probe.ErrSilent) && !slices.Contains(c.members.clientURLs(), url) {
			all = append(all, reading{url, url, r.History})
		}
	}
	return all
}

// watchSyncs reads the metrics of the members that have had slow syncs a second time. The counters are cumulative, so only a difference
// shows a current problem.
func watchSyncs(ctx context.Context, o Options, first []reading) map[string]metrics.History {
	first = slices.DeleteFunc(first, func(r reading) bool { return !hasSlowSyncs(r.History) })
	if len(first) == 0 || await.Pause(ctx, syncWatchTime) != nil {
		return nil
	}
	later := map[string]metrics.History{}
	for _, r := range first {
		if sample, err := o.Credentials.ReadMetrics(ctx, r.url); err == nil { // without it, the note claims less
			later[r.url] = sample.History()
		}
	}
	return later
}

// performanceNotes reports slow syncs and leader changes.
func (c cluster) performanceNotes() (notes []string) {
	var most reading
	for _, r := range c.readings() {
		if hasSlowSyncs(r.History) {
			notes = append(notes, describeSyncs(r, c.LaterHistories[r.url]))
		}
		if r.LeaderChanges > most.LeaderChanges {
			most = r
		}
	}
	isFrequent := most.LeaderChanges >= manyLeaderChanges && float64(most.LeaderChanges) > c.Now.Sub(most.Started).Hours()
	if isFrequent || most.LeaderChanges > 0 && len(notes) > 0 {
		notes = append(notes, fmt.Sprintf("%s has seen %s since it started%s.", most.name, count(most.LeaderChanges, "leader change"),
			at(most.Started)))
	}
	return notes
}

func describeSyncs(r reading, later metrics.History) string {
	past := fmt.Sprintf("Since %s started%s, its %s (fdatasync) took %s on average", r.name, at(r.Started), count(r.Syncs, "WAL sync"),
		averageSync(r.History))
	if r.SlowSyncs > 0 {
		past += fmt.Sprintf(", and %d took more than 1s", r.SlowSyncs)
	}
	if r.Slowest > time.Second {
		past += fmt.Sprintf(" (the slowest more than %s)", r.Slowest)
	}
	now := metrics.History{Syncs: later.Syncs - r.Syncs, SyncTime: later.SyncTime - r.SyncTime, SlowSyncs: later.SlowSyncs - r.SlowSyncs}
	if now.Syncs > 0 && hasSlowSyncs(now) {
		return fmt.Sprintf("The disk of %s is slow: a sync took %s on average during this diagnosis. %s.", r.name, averageSync(now), past)
	}
	return past + ". No slow sync was seen to end during this diagnosis, so they may be long past."
}

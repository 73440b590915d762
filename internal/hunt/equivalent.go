package hunt

import (
	"slices"
	"strconv"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// equivalents returns the commands that a known finding's flags are compared with. For a sequence, each combination of an injected fault
// and a size of the cluster has one. It has that fault's flags, a removal only if the cluster had that size before it, and the flags that
// correspond to any of the other steps that ran. A flag can therefore have several values.
func (r Rehearsal) equivalents() []Flags {
	if r.Steps == nil {
		return []Flags{r.Command.Flags}
	}
	t := translation{shared: r.Command.Flags.without(func(f Flag) bool { return f.name() == "members" })}
	t.resize(r.members())
	for _, step := range r.upToFinding().Steps {
		t.translate(step)
	}
	var commands []Flags
	for _, size := range t.sizes {
		commands = append(commands, slices.Concat(t.shared, size))
		for _, flags := range t.faults {
			commands = append(commands, slices.Concat(t.shared, size, flags))
		}
	}
	return commands
}

// translation converts steps to the flags of a rehearsal that does the same.
type translation struct {
	shared Flags
	faults []Flags
	sizes  []Flags // the last one is the current size

	size        int
	isFaulty    bool              // a fault is in effect
	backupKinds map[string]string // the value of --recovery that restores each backup
}

func (t *translation) add(name string, values ...string) {
	for _, value := range values {
		t.shared = append(t.shared, Flag{"--" + name, value})
	}
}

func (t *translation) translate(step scenario.Step) {
	if step.PausesWriters() {
		t.add("load", string(spec.Idle))
	}
	if episode := episodeOf(step); episode == spec.EpisodeReplace {
		current := &t.sizes[len(t.sizes)-1]
		*current = append(*current, Flag{"--history", episode})
	} else if episode != "" {
		t.add("history", episode)
	}
	switch step.Verb {
	case scenario.Inject, scenario.Partition:
		t.addFault(step)
	case scenario.Restart:
		t.translate(scenario.Step{Verb: scenario.Inject, Fault: faults.Stop(faults.All), Target: step.Target})
		t.translate(scenario.Step{Verb: scenario.Heal})
	case scenario.Heal:
		t.add("recovery", string(recovery.RouteRestart))
		t.isFaulty = false
	case scenario.Add:
		t.resize(t.size + 1)
	case scenario.Remove:
		t.resize(t.size - 1)
	case scenario.Backup, scenario.CopyDB:
		t.addBackup(step)
	case scenario.Restore, scenario.Recover:
		t.addRecovery(step)
	}
}

// episodeOf returns the episode of --history that includes the step, or "".
func episodeOf(step scenario.Step) string {
	switch step.Verb {
	case scenario.Add:
		return spec.EpisodePromote
	case scenario.Remove, scenario.Replace:
		return spec.EpisodeReplace
	case scenario.Heal:
		return spec.EpisodeRestart
	}
	return map[string]string{
		"alarm": spec.EpisodeAlarms, "user": spec.EpisodeUsers, "role": spec.EpisodeUsers, "auth": spec.EpisodeUsers,
		"learner": spec.EpisodeLearner,
	}[scenario.SubjectOf(step.Sends())]
}

func (t *translation) resize(size int) {
	t.size = size
	t.sizes = append(t.sizes, Flags{{"--members", strconv.Itoa(size)}})
}

func (t *translation) addFault(step scenario.Step) {
	targets := []string{step.Target.String()}
	if !slices.Contains([]faults.Target{faults.Leader, faults.Quorum, faults.All}, faults.Target(targets[0])) {
		// A rehearsal takes down a single member with any of these, and a named member may be the leader.
		targets = append(targets, string(faults.Minority), string(faults.Follower), "1")
		if targets[0] != string(faults.Follower) {
			targets = append(targets, string(faults.Leader))
		}
	}
	flags := Flags{{"--fault", step.Keyword()}, {"--during", step.During}}
	for _, target := range targets {
		flags = append(flags, Flag{"--lose", target})
	}
	t.faults = append(t.faults, flags)
	if t.isFaulty && len(t.faults) > 1 { // as in --fault pause,kill
		previous := t.faults[len(t.faults)-2][0].value()
		t.faults = append(t.faults, append(slices.Clone(flags), Flag{"--fault", previous + "," + step.Keyword()}))
	}
	t.isFaulty = true
}

func (t *translation) addBackup(step scenario.Step) {
	if t.backupKinds == nil {
		t.backupKinds = map[string]string{}
	}
	switch {
	case step.Verb == scenario.CopyDB:
		t.backupKinds[step.Backup] = "db"
	case t.isFaulty:
		t.backupKinds[step.Backup] = "snapshot"
	default:
		t.backupKinds[step.Backup] = "snapshot-before"
	}
}

func (t *translation) addRecovery(step scenario.Step) {
	t.isFaulty = false
	if step.Verb == scenario.Restore {
		t.add("recovery", t.backupKinds[step.Backup])
	} else {
		t.add("recovery", string(step.Method))
	}
	if step.EndsHistory() {
		t.add("survivors", string(spec.Killed), string(spec.Graceful))
	}
	if step.Bump > 0 {
		t.add("bump-revision", strconv.FormatUint(step.Bump, 10), strconv.FormatUint(recovery.UsualBump, 10))
	}
	if size, err := strconv.Atoi(step.Target.String()); err == nil && step.Restores() {
		t.add("restore-members", strconv.Itoa(size))
		t.resize(size)
	}
}

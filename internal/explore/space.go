package explore

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// Dimension is one setting that is drawn.
type Dimension struct {
	// Name is the name of a flag of the rehearse command or, if Etcd is set, of an etcd flag.
	Name string
	Etcd bool
	// Values are the values to draw from. The empty value omits the flag, and a repeated value is drawn more often.
	Values []string
	// since is the first etcd version that supports the setting, or "" if all do.
	since string
}

// on is the value of a Boolean flag that is set.
const on = "true"

// args returns the command-line arguments that select a value.
func (d Dimension) args(value string) []string {
	switch {
	case value == "":
		return nil
	case d.Etcd:
		return []string{"--etcd-flag", d.Name + "=" + value}
	case value == on:
		return []string{"--" + d.Name}
	}
	return []string{"--" + d.Name, value}
}

// The histories that are drawn. Each takes at least 5 seconds, because etcd accepts no membership change earlier, so most combine several
// episodes.
const (
	historyOfPromoting = "alarms,users,promote,restart"
	historyWithLearner = "promote,learner"
	historyOfReplacing = "replace,restart"
)

// dimensions returns everything that is drawn. The values keep a rehearsal short.
func dimensions() []Dimension {
	return []Dimension{
		{Name: "members", Values: []string{"1", "2", "3", "3", "3", "3", "3", "4", "5"}},
		// lose-node is never drawn, because it affects machines that the run does not own. damage-log and damage-values exercise etcd no more
		// than wipe does.
		{Name: "fault", Values: []string{
			"kill", "kill", "stop", "wipe", "roll", "crash-loop", "pause", "pause,kill", "lag", "lag,kill", "damage",
			"isolate", "partition", "lossy-network", "slow-network", "hang-disk", "slow-disk", "full-disk", "fail-disk", "lose-power",
		}},
		{Name: "lose", Values: []string{"quorum", "quorum", "minority", "all", "leader"}},
		{Name: "during", Values: append([]string{"", "", "", ""}, spec.Moments()...)},
		{Name: "recovery", Values: []string{"snapshot", "snapshot-before", "replay", "db", "seed", "force-new-cluster", "replace", "restart"}},
		{Name: "survivors", Values: []string{"", string(spec.Killed)}},
		{Name: "history", Values: []string{
			"", "", historyOfPromoting, historyWithLearner, historyOfReplacing, "users,promote,replace", "alarms,downgrade,restart",
		}},
		{Name: "load", Values: []string{"", string(spec.Idle), string(spec.Heavy)}},
		{Name: "workers", Values: []string{"1", "8", "8", "64"}},
		{Name: "keys", Values: []string{"300", "300", "1500"}},
		{Name: "value-size", Values: []string{"", "", "32", "4096"}},
		{Name: "auth", Values: []string{"", on}},
		{Name: "tls", Values: []string{"", "", on}},
		{Name: "separate-wal", Values: []string{"", "", on}},
		{Name: "restore-members", Values: []string{"", "", "", "", "1", "3"}},
		{Name: "bump-revision", Values: []string{"", "", "1000000000"}, since: "3.6"},
		{Name: "snapshot-count", Etcd: true, Values: []string{"", "100"}},
		{Name: "snapshot-catchup-entries", Etcd: true, Values: []string{"", "100"}, since: "3.6"},
		{Name: "election-timeout", Etcd: true, Values: []string{"", "500"}},
		{Name: "backend-batch-limit", Etcd: true, Values: []string{"", "", "100"}},
		{Name: "compaction-batch-limit", Etcd: true, Values: []string{"", "", "100"}, since: "3.6"},
		{Name: "watch-progress-notify-interval", Etcd: true, Values: []string{"", "200ms"}, since: "3.6"},
	}
}

// IsDrawn reports whether a flag of the rehearse command is one that an Explorer draws.
func IsDrawn(flag string) bool {
	return flag == "etcd-flag" || slices.ContainsFunc(dimensions(), func(d Dimension) bool { return !d.Etcd && d.Name == flag })
}

// theme restricts several settings, by name, to one value or to alternatives that are separated by "|". The other settings are drawn.
type theme map[string]string

// choices returns the values of a dimension that the theme allows, with their weights. If it lists none of them, it allows all.
func (t theme) choices(d Dimension) []string {
	alternatives, isSet := t[d.Name]
	listed := strings.Split(alternatives, "|")
	allowed := slices.DeleteFunc(slices.Clone(d.Values), func(value string) bool { return !slices.Contains(listed, value) })
	if !isSet || len(allowed) == 0 {
		return d.Values
	}
	return allowed
}

// themes returns the situations in which etcd has had bugs that need three or more settings to coincide. Covering pairs of values would
// reach them only by chance.
//
// A theme restricts only the settings without which its situation would not occur, because any other restriction hides bugs. If a setting
// decides whether a member learns of a change from the WAL or from a Raft snapshot, each of its values has a theme.
func themes() []theme {
	const (
		force = "force-new-cluster"
		// tolerant are the sizes of clusters that keep quorum without one member.
		tolerant = "3|4|5"
	)
	return []theme{
		// A leader stalls, is replaced and resumes. With more than one writer, a write would block the stalled leader's apply loop.
		{"fault": "hang-disk", "lose": "leader", "recovery": "restart", "members": tolerant, "during": "", "load": "", "workers": "1"},
		{"fault": "pause", "lose": "leader", "recovery": "restart", "members": tolerant, "during": ""},
		// The disk fails during maintenance, before a write can fail, or loses what was not synced.
		{"fault": "full-disk", "lose": "all", "recovery": "restart", "during": "defragmentation", "workers": "1"},
		{"fault": "lose-power", "lose": "all", "recovery": "restart", "load": "heavy"},
		// A follower receives a Raft snapshot while it is being compacted and defragmented.
		{"fault": "lag", "lose": "minority", "recovery": "restart", "members": tolerant, "load": "heavy", "snapshot-catchup-entries": "100"},
		// A new cluster is forced from a WAL that lags behind the database.
		{"fault": "kill|wipe", "recovery": force, "members": tolerant, "survivors": "kill", "load": "idle", "during": ""},
		// A new cluster is forced from a WAL that adds a learner, and from a Raft snapshot that contains one.
		{"recovery": force, "history": historyWithLearner, "snapshot-count": ""},
		{"recovery": force, "history": historyWithLearner, "snapshot-count": "100"},
		// Membership changes are forwarded with authentication. Members replay them from the WAL, or receive them in a Raft snapshot.
		{"members": tolerant, "history": historyOfPromoting, "auth": on, "snapshot-count": "", "load": "", "workers": "8"},
		{"history": historyOfPromoting + "|" + historyOfReplacing, "auth": on, "snapshot-count": "100", "snapshot-catchup-entries": "100"},
		// Members join a restored member, which has no earlier log to send, so they receive all data and users in a Raft snapshot.
		{"recovery": "seed", "members": tolerant, "restore-members": "", "auth": on},
		// A leader removes itself and leaves a single voter.
		{"members": "2", "history": historyOfReplacing},
	}
}

// Machine describes what the rehearsals can use.
type Machine struct {
	Abilities harness.Abilities
	// EtcdVersions are the versions of the original and the restored cluster, such as "3.7.4".
	EtcdVersions []string
}

// unableToCrash returns the reason why the machine cannot run crash points, or nil if it can.
func (m Machine) unableToCrash() error {
	return spec.Needs(spec.Spec{Fault: "kill", Lose: faults.All, Interrupt: spec.InterruptDefragmentation})(m.Abilities)
}

// unable returns the reason why the machine cannot run a value, or nil if it can.
func (m Machine) unable(d Dimension, value string) error {
	if d.Name == "fault" {
		return spec.Spec{Fault: value, Lose: faults.All}.FaultTraits().Unable(m.Abilities)
	}
	if d.Name == "during" && value == string(spec.LeaderPartition) {
		return m.Abilities.Cut
	}
	since := d.since
	if d.Name == "history" && (spec.Spec{History: value}).HasEpisode(spec.EpisodeDowngrade) {
		since = "3.6"
	}
	isOlder := func(version string) bool { return semver.Compare(semver.MajorMinor("v"+version), "v"+since) < 0 }
	if value != "" && since != "" && slices.ContainsFunc(m.EtcdVersions, isOlder) {
		return fmt.Errorf("requires etcd %s or later", since)
	}
	return nil
}

// flaws counts the reasons to avoid a valid rehearsal: it would be slow, would often have no verdict, or has a setting without effect.
func flaws(s spec.Spec) (n int) {
	fault := s.FaultTraits()
	lost, _ := s.Lose.Size(s.Members) // the spec is valid
	restarts := s.RouteOrDefault() == recovery.RouteRestart
	replays := s.Route == recovery.RouteReplay
	for _, flawed := range []bool{
		// These faults test how the affected members resume, which only the restart method exercises. A replay also reads what a power loss
		// has left.
		(fault.FaultyDisks || fault.Answers) && !restarts && (!replays || s.Fault != "lose-power"),
		// Only a replay reads the entries that a partitioned leader has left in its WAL.
		s.During == spec.LeaderPartition && (!replays || s.Workload == spec.Idle || s.Fault != "kill" && s.Fault != "damage"),
		// A disk that is slow or hangs has no effect without writes.
		fault.FaultyDisks && fault.ComesBack && s.Workload == spec.Idle,
		// The victim falls behind only after enough writes.
		strings.HasPrefix(s.Fault, "lag") && (s.EtcdFlag("snapshot-count") == "" || s.Workers < 8),
		// Corruption matters only for a replay, or when an intact database copy is restored. The database must span several pages.
		fault.Damages && (!replays && (s.Source != recovery.DBCopy || lost == s.Members) || s.Keys < 1000 || s.Workload == spec.Heavy),
		// A restore's verdict requires a write in flight during the fault, and a single writer often has none.
		s.Workers == 1 && s.RouteOrDefault().NeedsSource() && s.Workload != spec.Idle,
		// Without later writes, the compaction leaves no history to compare with the ledger.
		s.During == spec.Compaction && s.Workload == spec.Idle,
		// These workloads are slow: one writer must create many keys, or large values are written at a high rate.
		s.Workers == 1 && s.Keys > 1000,
		s.ValueBytes > 1024 && (s.Workers > 8 || s.Workload == spec.Heavy),
		// These settings have no effect: there are no survivors to kill, only one member to lose, or no change in cluster size.
		s.Survivors == spec.Killed && lost == s.Members,
		s.Members == 1 && s.Lose != faults.All,
		s.RestoreMembers == s.Members,
		// --auth implies --tls.
		s.Auth && s.TLS,
	} {
		if flawed {
			n++
		}
	}
	return n
}

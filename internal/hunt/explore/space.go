package explore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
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
	// inSequences are the values for a sequence. It is nil if the setting describes a disaster or a recovery, for which a sequence has steps.
	inSequences []string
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

// drawnFaults returns the names of the faults that are drawn. lose-node affects machines that the run does not own, the variants of
// damage exercise etcd no more than wipe does, and expire-cert no more than isolate does.
func drawnFaults() []string {
	return slices.DeleteFunc(faults.Names(), func(name string) bool {
		return name == "lose-node" || name == "expire-cert" || strings.HasPrefix(name, "damage-")
	})
}

// dimensions returns everything that is drawn. The values keep a rehearsal short.
func dimensions() []Dimension {
	const stableFlags = etcdversion.FirstWithStableFlags
	always := func(d Dimension) Dimension {
		d.inSequences = d.Values
		return d
	}
	return []Dimension{
		{
			Name: "members", Values: []string{"1", "2", "3", "3", "3", "3", "3", "4", "5"},
			inSequences: []string{"1", "2", "3", "3", "3", "3", "3", "3", "3", "3", "3", "3", "3", "4", "5", "5"},
		},
		// Few combinations of the other settings suit lag.
		{Name: "fault", Values: slices.Sorted(slices.Values(slices.Concat(
			drawnFaults(), []string{"kill", "pause,kill"}, slices.Repeat([]string{"lag", "lag,kill"}, 4),
		)))},
		{Name: "lose", Values: []string{"quorum", "quorum", "minority", "all", "leader"}},
		{Name: "during", Values: append([]string{"", "", "", ""}, spec.Moments()...)},
		{Name: "recovery", Values: []string{"snapshot", "snapshot-before", "replay", "db", "seed", "force-new-cluster", "replace", "restart"}},
		{Name: "survivors", Values: []string{"", string(spec.Killed)}},
		// Each history takes at least 5 seconds, because etcd accepts no membership change earlier, so most combine several episodes.
		{Name: "history", Values: []string{
			"", "", "alarms,users,promote,restart", "promote,learner", "replace,restart", "users,promote,replace", "alarms,downgrade,restart",
		}},
		{Name: "load", Values: []string{"", string(spec.Idle), string(spec.Heavy)}, inSequences: []string{"", "", "", string(spec.Heavy)}},
		always(Dimension{Name: "workers", Values: []string{"1", "8", "8", "64"}}),
		{Name: "keys", Values: []string{"300", "300", "1500"}, inSequences: []string{"300"}},
		always(Dimension{Name: "value-size", Values: []string{"", "", "32", "4096"}}),
		always(Dimension{Name: "auth", Values: []string{"", on}}),
		always(Dimension{Name: "tls", Values: []string{"", "", on}}),
		always(Dimension{Name: "separate-wal", Values: []string{"", "", on}}),
		// Half of the draws lack the authentication that JWT needs.
		always(Dimension{Name: "profile", Values: slices.Sorted(slices.Values(append(profile.Names(), profile.JWT)))}),
		{Name: "restore-members", Values: []string{"", "", "", "", "1", "3"}},
		{Name: "bump-revision", Values: []string{"", "", "1000000000"}, since: etcdversion.FirstMinorWithBump},
		{Name: "snapshot-count", Etcd: true, Values: []string{"", "100"}, inSequences: []string{"", "", "100"}},
		{Name: "snapshot-catchup-entries", Etcd: true, Values: []string{"", "100"}, inSequences: []string{"100"}, since: stableFlags},
		always(Dimension{Name: "election-timeout", Etcd: true, Values: []string{"", "500"}}),
		always(Dimension{Name: "backend-batch-limit", Etcd: true, Values: []string{"", "", "100"}}),
		always(Dimension{Name: "compaction-batch-limit", Etcd: true, Values: []string{"", "", "100"}, since: stableFlags}),
		always(Dimension{Name: "watch-progress-notify-interval", Etcd: true, Values: []string{"", "200ms"}, since: stableFlags}),
	}
}

// IsDrawn reports whether a flag of the rehearse command is one that an Explorer draws.
func IsDrawn(flag string) bool {
	return flag == "etcd-flag" || slices.ContainsFunc(dimensions(), func(d Dimension) bool { return !d.Etcd && d.Name == flag })
}

// Machine describes what the rehearsals can use.
type Machine struct {
	// Runtime is the value of --runtime, or empty if it is unknown.
	Runtime   string
	Abilities harness.Abilities
	// EtcdVersions are the versions of the original and the restored cluster, such as "3.7.4".
	EtcdVersions []string
}

// isAtLeast reports whether every etcd version is the given one or later. A prerelease counts as its release.
func (m Machine) isAtLeast(version string) bool {
	return m.all(func(own string) bool {
		release, _, _ := strings.Cut(own, "-")
		return etcdversion.IsAtLeast(release, version)
	})
}

// all reports whether every etcd version has a behavior.
func (m Machine) all(has func(version string) bool) bool {
	return !slices.ContainsFunc(m.EtcdVersions, func(own string) bool { return !has(own) })
}

// supportedFaults returns the faults that are drawn, and that the machine can inject.
func (m Machine) supportedFaults() (supported []faults.Traits) {
	for _, name := range drawnFaults() {
		if traits := (spec.Spec{Fault: name, Lose: faults.All}).FaultTraits(); traits.Unable(m.Abilities) == nil {
			supported = append(supported, traits)
		}
	}
	return supported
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
		since = etcdversion.FirstWithDowngrade
	}
	if value != "" && since != "" && !m.isAtLeast(since) {
		return fmt.Errorf("requires etcd %s or later", since)
	}
	return nil
}

// isSlow reports whether the workload writes large values at a high rate.
func isSlow(s spec.Spec) bool {
	return s.ValueBytes > 1024 && (s.Workers > 8 || s.Workload == spec.Heavy)
}

// misusesProfile reports whether a profile has no effect, or can delay a member's shutdown by minutes. A leader asks a peer that does not
// respond for the hashes of up to ten compactions, each with a timeout, and stops only afterward (server/etcdserver/corrupt.go).
func misusesProfile(s spec.Spec) bool {
	return s.Profile == profile.JWT && !s.Auth || s.Profile == profile.HashChecks && s.Workload == spec.Heavy
}

// flaws counts the reasons to avoid a valid rehearsal: it would be slow, would often have no verdict, or has a setting without effect.
func flaws(s spec.Spec) (n int) {
	fault := s.FaultTraits()
	lost, _ := s.Lose.Size(s.Members) // the spec is valid
	restarts := s.RouteOrDefault() == recovery.RouteRestart
	replays := s.Route == recovery.RouteReplay
	leavesWALToReplay := slices.Contains([]string{"kill", "damage", "tear-log"}, s.Fault)
	replaysWrites := replays && s.Workload != spec.Idle && leavesWALToReplay
	for _, flawed := range []bool{
		// These faults test how the affected members resume, which only the restart method exercises. A replay also reads what a power loss
		// has left.
		(fault.FaultyDisks || fault.Answers) && !restarts && (!replays || s.Fault != "lose-power"),
		// Only a replay reads the entries that a partitioned leader has left in its WAL.
		s.During == spec.LeaderPartition && !replaysWrites,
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
		isSlow(s),
		misusesProfile(s),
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

package hunt

import (
	"slices"
	"strconv"

	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// Case is what a hunt runs: a rehearsal that its flags describe, or a sequence of steps on the cluster that they describe.
type Case struct {
	Command Command
	Steps   []scenario.Step // nil for a rehearsal
	Zones   []scenario.Zone
	// IsFromFile is set if the steps are those of a scenario file, and were not drawn.
	IsFromFile bool
}

// without returns the case without the flags that match.
func (c Case) without(drop func(Flag) bool) Case {
	c.Command.Flags = c.Command.Flags.without(drop)
	return c
}

// key is equal for cases that run the same.
func (c Case) key() string {
	return c.Command.String() + "\n" + scenario.Scenario{Steps: c.Steps}.String()
}

// File returns the text of a sequence's scenario file, which has the settings that a file can have.
func (c Case) File() string {
	file := scenario.Scenario{Zones: c.usedZones(), Steps: c.Steps}
	for _, f := range c.Command.Flags {
		if c.isInFile(f) {
			file.Settings = append(file.Settings, scenario.Setting{Flag: f.name(), Value: f.value()})
		}
	}
	return file.String()
}

// usedZones returns the zones that the steps refer to. Any other zone may list a member that only a deleted step has added.
func (c Case) usedZones() (zones []scenario.Zone) {
	for _, zone := range c.Zones {
		if slices.ContainsFunc(c.Steps, func(step scenario.Step) bool { return slices.Contains(step.Target, zone.Name) }) {
			zones = append(zones, zone)
		}
	}
	return zones
}

// isInFile reports whether a flag moves to the scenario file. --etcd-flag replaces all of a file's etcd flags, so those stay together.
func (c Case) isInFile(f Flag) bool {
	if f.name() == "etcd-flag" {
		needsCommandLine := func(f Flag) bool { return f.name() == "etcd-flag" && !scenario.IsAllowedEtcdFlag(f.value()) }
		return !slices.ContainsFunc(c.Command.Flags, needsCommandLine)
	}
	return scenario.IsSetting(f.name()) && f.value() != ""
}

// commandFor returns the command that runs the case, if a sequence's file is at the path.
func (c Case) commandFor(path string) Command {
	if c.Steps == nil {
		return c.Command
	}
	isOmitted := func(f Flag) bool {
		return c.isInFile(f) || f.name() == "timeout" && !c.IsFromFile // a hunt's --timeout is meant for a single rehearsal
	}
	return Command{Environment: c.Command.Environment, Flags: append(c.Command.Flags.without(isOmitted), Flag{"--scenario", path})}
}

// members returns the size with which the cluster starts.
func (c Case) members() int {
	size := spec.DefaultSpec().Members
	for _, f := range c.Command.Flags {
		if n, err := strconv.Atoi(f.value()); err == nil && f.name() == "members" {
			size = n
		}
	}
	return size
}

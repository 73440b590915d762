package spec

import (
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Needs returns a function for host.Config.Needs: it returns the reason why a runtime with the given abilities cannot run all of the specs.
func Needs(specs ...Spec) func(harness.Abilities) error {
	return func(abilities harness.Abilities) error {
		for _, s := range specs {
			if err := unable(Resolved(s), abilities); err != nil {
				return err
			}
		}
		return nil
	}
}

func unable(s Spec, abilities harness.Abilities) error {
	if s.UserBackup != nil { // a backup check injects no fault
		return nil
	}
	err := s.FaultTraits().Unable(abilities)
	if s.During == LeaderPartition && abilities.Cut != nil {
		err = errors.Join(err, fmt.Errorf("--during %s: %w", s.During, abilities.Cut))
	}
	switch {
	case err != nil || s.Interrupt == "":
		return err
	case !abilities.Local:
		return harness.Unsupported("crash points and interrupted restores require --runtime process")
	}
	return abilities.FaultyDisks
}

// NeedsProcesses reports whether the spec's members can only run as local processes, because other programs start them, use their files or
// keep their addresses across a restore.
func NeedsProcesses(s Spec) bool { return s.Runbook != "" || s.Interrupt != "" || s.Kubernetes != nil }

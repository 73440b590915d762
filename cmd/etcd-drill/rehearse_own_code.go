package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/act/ownrecovery"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// ownCodeSuite is the value of --scenario that selects the embedded files for the user's backup and restore commands.
const ownCodeSuite = builtinSuite + "/recovery"

// planOwnCodeSuite plans --backup-command and --restore-command without a scenario or a runbook.
func (r *rehearseCommand) planOwnCodeSuite(ctx context.Context, flags *pflag.FlagSet) (plan, error) {
	set, err := ownCodeScenarios(ownCodeSuite)
	if err != nil {
		return plan{}, err
	}
	return r.planScenarioSet(ctx, set, flags)
}

// ownCodeScenarios returns the selected files of ownCodeSuite.
func ownCodeScenarios(selected string) (scenarioSet, error) {
	files, err := builtinScenarios(builtin.RecoveryFiles(), ownCodeSuite, selected)
	return scenarioSet{files: files, skip: reasonToSkipOwnCode}, err
}

// reasonToSkipOwnCode returns why a file of ownCodeSuite would test none of the user's code, or "" if it runs.
func reasonToSkipOwnCode(s spec.Spec, _ explore.Machine) string {
	parsed, _ := spec.ParseScenario(s) // the spec has been checked
	corrupts := slices.ContainsFunc(parsed.Steps, func(step scenario.Step) bool { return step.Verb == scenario.RestoreCorrupt })
	if corrupts && s.RestoreCommand == "" {
		return "it needs --restore-command"
	}
	return ""
}

// checkOwnCommands returns an error if a scenario could not run the user's commands.
func (r *rehearseCommand) checkOwnCommands() error {
	if !spec.HasOwnCommands(r.spec) {
		return nil
	}
	check := func(flag, command string) (err error) {
		if command != "" {
			_, err = spec.ResolveCommand(flag, command)
		}
		return err
	}
	return cmp.Or(
		check("--backup-command", r.spec.BackupCommand),
		check("--restore-command", r.spec.RestoreCommand),
		ownrecovery.CheckRuntime(r.runtime),
	)
}

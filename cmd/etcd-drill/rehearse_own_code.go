package main

import (
	"cmp"
	"context"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/act/ownrecovery"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// ownCodeSuite is the value of --scenario that selects the embedded files for the user's backup and restore commands.
const ownCodeSuite = builtinSuite + "/recovery"

// planOwnCodeSuite plans --backup-command and --restore-command without a scenario or a runbook.
func (r *rehearseCommand) planOwnCodeSuite(ctx context.Context, flags *pflag.FlagSet) (plan, error) {
	set, err := ownCodeScenarios(ownCodeSuite, flags.Changed("members"))
	if err != nil {
		return plan{}, err
	}
	return r.planScenarioSet(ctx, set, flags)
}

// ownCodeScenarios returns the selected files of ownCodeSuite. hasFixedSize is set if the user's code supports only --members.
func ownCodeScenarios(selected string, hasFixedSize bool) (scenarioSet, error) {
	files, err := builtinScenarios(builtin.RecoveryFiles(), ownCodeSuite, selected)
	skip := func(s spec.Spec, _ explore.Machine) string { return spec.ReasonToSkipOwnCode(s, hasFixedSize) }
	return scenarioSet{files: files, skip: skip}, err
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

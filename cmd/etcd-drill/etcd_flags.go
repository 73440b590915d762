package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// addRestoreEtcdFlag adds --etcd-flag to a command that restores backups.
func addRestoreEtcdFlag(flags *pflag.FlagSet, settings *string) {
	flags.Var((*etcdSettings)(settings), "etcd-flag",
		"additional etcd flag for every restored member, such as election-timeout=5000. You can repeat this flag")
	markAdvanced(flags, "etcd-flag")
}

// checkRestoreEtcdFlags returns a usage error for an --etcd-flag with which a backup must not, or cannot, be restored on a build.
func (h *hostFlags) checkRestoreEtcdFlags(ctx context.Context, etcd, settings string) error {
	s := spec.Spec{Etcd: etcd, EtcdFlags: settings}
	if err := spec.CheckEtcdFlagsForBackup(s); err != nil {
		return usage(err)
	}
	isEmbedded := etcd != "" && h.programOf(etcd) == linked.Etcd().Program // by default, the backup determines the build
	return new(localBuilds).checkFlags(ctx, s, isEmbedded)
}

// checkFlags asks the embedded etcd about Spec.EtcdFlags, and returns a usage error if the members could not start. A different build can
// have other flags and accept other words, so its flags are rejected only for a malformed number, duration or Boolean.
func (b *localBuilds) checkFlags(ctx context.Context, s spec.Spec, isEmbedded bool) error {
	var invalid []error
	for setting := range strings.FieldsSeq(s.EtcdFlags) {
		rejection := b.rejection(ctx, linked.Etcd().Program, setting)
		isMalformed := strings.HasSuffix(rejection, ": parse error") // see errParse in package flag
		if rejection != "" && isEmbedded || isMalformed {
			rejected := problem.Next(fmt.Errorf("etcd reports: %s", rejection), "Correct the flag, or select a build that accepts it")
			reason := cmp.Or(scenario.ExplainEtcdFlag(setting), rejected)
			invalid = append(invalid, fmt.Errorf("invalid --etcd-flag %s: %w", setting, reason))
		}
	}
	if len(invalid) > 0 {
		return usage(errors.Join(invalid...))
	}
	if err := spec.CheckRaftTiming(s); err != nil {
		return usage(fmt.Errorf("invalid --etcd-flag: %w", err))
	}
	return nil
}

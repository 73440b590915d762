package main

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

func addKnownFlag(flags *pflag.FlagSet) {
	flags.String("known", "", "file of known findings, which are reported but neither stop nor fail the test (see docs/findings.md)")
	markAdvanced(flags, "known")
}

// readKnown returns the validated text of the --known file, or "" without that flag. hasHunt is set if a hunt will also read it.
func readKnown(proc *process, flags *pflag.FlagSet, hasHunt bool) (string, error) {
	if !flags.Changed("known") {
		return "", nil
	}
	path := flags.Lookup("known").Value.String()
	content, err := bounded.ReadFile(proc.path(path), bounded.Text)
	if err != nil {
		return "", usage(fmt.Errorf("read --known: %w", err))
	}
	text := scenario.ToUTF8(string(content))
	if _, err = spec.ParseKnown(text); err == nil && !hasHunt {
		err = spec.CheckKnown(text)
	}
	if err != nil {
		return "", usage(fmt.Errorf("invalid --known %s: %w", shell.Path(path), err))
	}
	return text, nil
}

// knownFlag returns --known for a replay command, which may run in a different directory.
func knownFlag(flags *pflag.FlagSet) hunt.Flag {
	path := flags.Lookup("known").Value.String()
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	return hunt.Flag{"--known", path}
}

// withAcceptedRisks adds the flag to a sequence whose run has accepted a finding. Without it, a replay would end at that finding.
func withAcceptedRisks(c hunt.Case, result report.Report, known hunt.Flag) hunt.Case {
	if c.Steps != nil && len(result.Verdict.Known) > 0 {
		c.Command.Flags = append(slices.Clip(c.Command.Flags), known)
	}
	return c
}

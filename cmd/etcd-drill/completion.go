package main

import (
	_ "embed"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/spec"
)

// flagValues are the words that flags take, by the name of the flag. A tab separates a word from its description.
func flagValues() map[string][]string {
	disasters := []string{allDisasters}
	for _, one := range spec.Disasters() {
		disasters = append(disasters, one.Name+"\t"+one.Text)
	}
	return map[string][]string{
		"fault": faults.Names(), "disaster": disasters, "recovery": append(recoveries(), recoveryAll), "during": drill.Moments(),
		"lose":    {string(faults.Quorum), string(faults.Minority), string(faults.All), string(faults.Leader)},
		"runtime": {string(host.Auto), string(host.Docker), string(host.Process), string(host.Kube)},
		"keep":    {string(drill.KeepFailed), string(drill.KeepAll), string(drill.KeepNone)}, "write-out": {formatSimple, formatJSON},
		"for": spec.Distributions(),
	}
}

// checkValues refuses an unknown word in the flags that no other package checks.
func checkValues(cmd *cobra.Command, _ []string) error {
	for _, name := range []string{"write-out", "keep", "for"} {
		flag, words := cmd.Flags().Lookup(name), flagValues()[name]
		if flag != nil && flag.Value.String() != flag.DefValue && !slices.Contains(words, flag.Value.String()) {
			return usage(fmt.Errorf("--%s %s: choose %s", name, flag.Value, english.WordSeries(words, "or")))
		}
	}
	return nil
}

// completeValues has shells complete the values of flags, and not names of files in their place.
func completeValues(commands []*cobra.Command) {
	for name, values := range flagValues() {
		complete := cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)
		for _, cmd := range commands {
			if cmd.Flags().Lookup(name) != nil {
				cmd.RegisterFlagCompletionFunc(name, complete) //nolint:errcheck // the flag is there, and new
			}
		}
	}
}

// splitLine is added to cobra's script for bash, which needs the package bash-completion. Without that, it splits the line at spaces.
//
//go:embed completion.bash
var splitLine string

// addCompletion adds the command that prints scripts for shells.
func addCompletion(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	completion, _, _ := root.Find([]string{"completion"})
	completion.Args = noCommand // cobra's own shows its help for an unknown shell and exits with 0
	completion.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	bash, _, _ := completion.Find([]string{"bash"})
	bash.Long = "Prints a script for bash. Load it in ~/.bashrc: source <(etcd-drill completion bash)"
	script := bash.RunE
	bash.RunE = func(cmd *cobra.Command, args []string) error {
		if err := script(cmd, args); err != nil {
			return err
		}
		_, err := fmt.Fprint(cmd.OutOrStdout(), splitLine)
		return err
	}
}

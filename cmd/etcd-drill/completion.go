package main

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// completeValues registers shell completions for the enumerated flags, replacing the default file name completion.
func completeValues(commands []*cobra.Command) {
	for _, cmd := range commands {
		for name, values := range flagValues(cmd) {
			complete := cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)
			if isListFlag(cmd, name) {
				complete = completeList(values)
			}
			if cmd.Flags().Lookup(name) != nil {
				cmd.RegisterFlagCompletionFunc(name, complete) //nolint:errcheck // the flag exists and has no completion yet
			}
		}
	}
}

// completeList completes the last element of a comma-separated list.
func completeList(values []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) (completions []string, _ cobra.ShellCompDirective) {
		earlier := typed[:strings.LastIndex(typed, ",")+1]
		for _, value := range values {
			completions = append(completions, earlier+value)
		}
		return completions, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeAllFlags unhides the flags that only --help-all shows if args request completions, because cobra skips hidden flags.
func completeAllFlags(root *cobra.Command, args []string) {
	if len(args) == 0 || args[0] != cobra.ShellCompRequestCmd && args[0] != cobra.ShellCompNoDescRequestCmd {
		return
	}
	for _, cmd := range documentedCommands(root) {
		if hasAdvancedFlags(cmd) {
			cmd.Flags().Bool(strings.TrimPrefix(helpAll, "--"), false, "show the help with all flags")
		}
		for _, flag := range documentedFlags(cmd) {
			flag.Hidden = false
		}
	}
}

// bashCompletionFallback is appended to cobra's bash script, which otherwise depends on the bash-completion package. If that package is
// missing, it splits the command line at spaces.
//
//go:embed completion.bash
var bashCompletionFallback string

// addCompletion adds the commands that generate shell completion scripts and man pages.
func addCompletion(proc *process, root *cobra.Command) {
	root.AddCommand(newManPages())
	root.InitDefaultCompletionCmd()
	completion, _, _ := root.Find([]string{"completion"})
	completion.Args = noCommand(proc) // by default, an unknown shell prints the help and exits with 0
	completion.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	bash, _, _ := completion.Find([]string{"bash"})
	bash.Long = "Prints the completion script for bash. To load it, add this line to ~/.bashrc:\n\n  source <(etcd-drill completion bash)"
	printScript := bash.RunE
	bash.RunE = func(cmd *cobra.Command, args []string) error {
		if err := printScript(cmd, args); err != nil {
			return err
		}
		_, err := fmt.Fprint(cmd.OutOrStdout(), bashCompletionFallback)
		return err
	}
}

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// removedCommand returns a hidden command that fails with a hint about its replacement.
func removedCommand(name, hint string) *cobra.Command {
	return &cobra.Command{
		Use:                name,
		Hidden:             true,
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return usage(fmt.Errorf("%s has been removed. %s", cmd.CommandPath(), hint))
		},
	}
}

// renamedCommand is a command from the first release that has been renamed. It is hidden from the help. When invoked, it prints the
// equivalent command line to standard error and runs it.
type renamedCommand struct {
	name         string
	replacements []*cobra.Command // their flags are accepted and passed through
	args         cobra.PositionalArgs
	addFlags     func(*pflag.FlagSet) // adds the flags that need translation; may be nil
	translate    func(flags *pflag.FlagSet, args []string) ([]string, error)
}

func renamedCommands() []renamedCommand {
	check := func() *cobra.Command { return withMetricsName(newCheck()) }
	rehearse := func() *cobra.Command { return withMetricsName(newRehearse()) }
	return []renamedCommand{
		{
			name:         "run",
			replacements: []*cobra.Command{rehearse(), check()},
			args:         rejectRunArgs,
			addFlags:     addLegacyBackupFlags,
			translate:    translateRun,
		},
		{
			name:         "plan",
			replacements: []*cobra.Command{rehearse()},
			args:         noArgs,
			addFlags:     addLegacyRehearsalFlags,
			translate:    rehearseWithFlag("--dry-run"),
		},
		{
			name:         "compare",
			replacements: []*cobra.Command{rehearse()},
			args:         rejectCompareArgs,
			addFlags:     addLegacyRehearsalFlags,
			translate:    translateCompare,
		},
		{
			name:         "verify",
			replacements: []*cobra.Command{newReport()},
			args:         oneArg,
			translate:    translateVerify,
		},
	}
}

// translateVerify translates the verify command to a report command that writes no HTML report.
func translateVerify(_ *pflag.FlagSet, args []string) ([]string, error) {
	path := args[0]
	if _, err := os.Stat(path); err == nil && !artifacts.IsRun(path) {
		remedy := "To test a backup, run `etcd-drill check %s`"
		if filepath.Base(path) == drillsDir {
			remedy = "To list its runs, run `etcd-drill report %s`"
		}
		return nil, fmt.Errorf("%s is not a run directory. "+remedy, path, shell.Path(path))
	}
	return []string{"report", args[0], "--output=" + os.DevNull}, nil
}

// rejectRunArgs rejects arguments to the run command, and suggests check instead.
func rejectRunArgs(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(fmt.Errorf("etcd-drill run takes no arguments, got %q. To test a backup, run `etcd-drill check %s`",
			args[0], shell.Path(args[0])))
	}
	return nil
}

// rejectCompareArgs rejects arguments to the compare command, and suggests the commands that compare recovery methods or backups.
func rejectCompareArgs(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(fmt.Errorf("etcd-drill compare takes no arguments, got %q. Use `etcd-drill rehearse --recovery all` to compare "+
			"recovery methods, or `etcd-drill inspect FILES` to compare backups", args[0]))
	}
	return nil
}

// command returns the hidden command that implements the old name.
func (r renamedCommand) command() *cobra.Command {
	cmd := &cobra.Command{Use: r.name, Hidden: true, Args: r.args}
	flags := cmd.Flags()
	if r.addFlags != nil {
		r.addFlags(flags)
	}
	var helpCommands []string
	for _, replacement := range r.replacements {
		flags.AddFlagSet(replacement.Flags())
		helpCommands = append(helpCommands, fmt.Sprintf("`etcd-drill %s --help`", replacement.Name()))
	}
	cmd.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		fmt.Fprintf(cmd.OutOrStdout(), "etcd-drill %s has been renamed.\nSee %s.\n", r.name, strings.Join(helpCommands, " and "))
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		words, err := r.commandLine(flags, args)
		if err != nil {
			return usage(err)
		}
		var quoted strings.Builder
		for _, word := range words {
			if user, _, hasPassword := strings.Cut(word, ":"); hasPassword && strings.HasPrefix(word, "--user=") {
				word = user + ":PASSWORD" // the notice ends up in logs
			}
			quoted.WriteString(" " + recovery.Quote(word))
		}
		announce(fmt.Sprintf("etcd-drill %s is deprecated. Use: etcd-drill%s", r.name, &quoted))
		root := newRoot()
		root.SetArgs(words)
		return root.ExecuteContext(cmd.Context())
	}
	return cmd
}

// commandLine returns the equivalent current command line for the parsed flags and arguments.
func (r renamedCommand) commandLine(flags *pflag.FlagSet, args []string) ([]string, error) {
	words, err := r.translate(flags, args)
	isPassedThrough := func(name string) bool {
		return slices.ContainsFunc(r.replacements, func(cmd *cobra.Command) bool { return cmd.Flags().Lookup(name) != nil })
	}
	flags.Visit(func(flag *pflag.Flag) {
		switch {
		case !isPassedThrough(flag.Name):
		case flag.Name == labelFlag:
			for _, label := range givenLabels(flags) {
				words = append(words, "--"+labelFlag+"="+label)
			}
		case flag.Value.Type() == "bool" && flag.Value.String() == "true":
			words = append(words, "--"+flag.Name)
		default:
			words = append(words, "--"+flag.Name+"="+flag.Value.String())
		}
	})
	return words, err
}

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// gone makes a hidden command that only says what to use in its place.
func gone(name, instead string) *cobra.Command {
	return &cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true, RunE: func(cmd *cobra.Command, _ []string) error {
		return usage(fmt.Errorf("%s is gone; %s", cmd.CommandPath(), instead))
	}}
}

// former is a command of the first release that has another name now. It is hidden, prints the new command line to standard error, and runs
// it.
type former struct {
	name string
	now  []*cobra.Command // that do its work; it takes their flags and passes them on
	args cobra.PositionalArgs
	add  func(*pflag.FlagSet) // adds the flags that have another form now; nil for none
	line func(flags *pflag.FlagSet, args []string) ([]string, error)
}

func formers() []former {
	check := func() *cobra.Command { return withMetricsName(newCheck()) }
	rehearse := func() *cobra.Command { return withMetricsName(newRehearse()) }
	return []former{
		{name: "run", now: []*cobra.Command{rehearse(), check()}, args: noBackup, add: addBackup, line: runOf},
		{name: "plan", now: []*cobra.Command{rehearse()}, args: noArgs, add: addRehearsal, line: with("--dry-run")},
		{name: "compare", now: []*cobra.Command{rehearse()}, args: nothingToCompare, add: addRehearsal, line: comparisonOf},
		{name: "verify", now: []*cobra.Command{newReport()}, args: oneArg, line: func(_ *pflag.FlagSet, args []string) ([]string, error) {
			if info, err := os.Stat(args[0]); err == nil && !info.IsDir() {
				return nil, fmt.Errorf("%s is no folder of a run; to test a backup: etcd-drill check %s", args[0], shell.Path(args[0]))
			}
			return []string{"report", args[0], "--output=" + os.DevNull}, nil
		}},
	}
}

// noBackup refuses arguments, which the command never took, with the command that takes a backup.
func noBackup(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(fmt.Errorf("etcd-drill run takes no arguments, got %q; to test a backup: etcd-drill check %s", args[0], shell.Path(args[0])))
	}
	return nil
}

// nothingToCompare refuses arguments, which the command never took, with the commands that compare.
func nothingToCompare(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage(fmt.Errorf("etcd-drill compare takes no arguments, got %q; to compare recoveries: etcd-drill rehearse --recovery all; "+
			"to compare backups: etcd-drill inspect FILES", args[0]))
	}
	return nil
}

func (f former) command() *cobra.Command {
	cmd := &cobra.Command{Use: f.name, Hidden: true, Args: f.args}
	flags := cmd.Flags()
	if f.add != nil {
		f.add(flags)
	}
	var names []string
	for _, one := range f.now {
		flags.AddFlagSet(one.Flags())
		names = append(names, fmt.Sprintf("etcd-drill %s --help", one.Name()))
	}
	cmd.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		fmt.Fprintf(cmd.OutOrStdout(), "etcd-drill %s has another name now; see %s\n", f.name, strings.Join(names, " and "))
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		words, err := f.words(flags, args)
		if err != nil {
			return usage(err)
		}
		var quoted strings.Builder
		for _, word := range words {
			quoted.WriteString(" " + recovery.Quote(word))
		}
		announce(fmt.Sprintf("etcd-drill %s is deprecated; write: etcd-drill%s", f.name, &quoted))
		root := newRoot()
		root.SetArgs(words)
		return root.ExecuteContext(cmd.Context())
	}
	return cmd
}

// words returns the command line of today for parsed flags and arguments.
func (f former) words(flags *pflag.FlagSet, args []string) ([]string, error) {
	words, err := f.line(flags, args)
	same := func(name string) bool {
		return slices.ContainsFunc(f.now, func(cmd *cobra.Command) bool { return cmd.Flags().Lookup(name) != nil })
	}
	flags.Visit(func(flag *pflag.Flag) {
		switch {
		case !same(flag.Name):
		case flag.Value.String() == "true":
			words = append(words, "--"+flag.Name)
		default:
			words = append(words, "--"+flag.Name+"="+flag.Value.String())
		}
	})
	return words, err
}

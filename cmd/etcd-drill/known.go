package main

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

func addKnownFlag(flags *pflag.FlagSet) {
	flags.String("known", "", "file of known findings, which are reported but neither stop nor fail the test (see docs/findings.md)")
	markAdvanced(flags, "known")
}

// readKnown returns the validated text of the --known file, or "" without that flag.
func readKnown(flags *pflag.FlagSet) (string, error) {
	if !flags.Changed("known") {
		return "", nil
	}
	path := flags.Lookup("known").Value.String()
	content, err := bounded.ReadFile(path, bounded.Text)
	if err != nil {
		return "", usage(fmt.Errorf("read --known: %w", err))
	}
	text := scenario.ToUTF8(string(content))
	if _, err := spec.ParseKnown(text); err != nil {
		return "", usage(fmt.Errorf("invalid --known %s: %w", shell.Path(path), err))
	}
	return text, nil
}

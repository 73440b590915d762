package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// flagsOfTests name a test or a target. A result would seem to cover a value that a later one has replaced.
const flagsOfTests = flagsOfTargets + " " + flagsOfOwnCode + " canary canary-max-age max-slowdown scenario runbook verify app disaster " +
	"fault lose recovery during history interrupt interrupt-at etcd profile against restored known sizes"

// overriddenFlags returns a warning for each flag whose last value replaces a different one, or an error for one of flagsOfTests.
func overriddenFlags(proc *process, line commandLine) (warnings []string, _ error) {
	for _, name := range slices.Sorted(maps.Keys(line.values)) {
		values := line.values[name]
		last := values[len(values)-1]
		if !slices.ContainsFunc(values[:len(values)-1], func(earlier string) bool { return line.overrides(proc, name, earlier, last) }) {
			continue
		}
		if slices.Contains(flagNames(flagsOfTests), name) {
			err := fmt.Errorf("--%s was specified %s, but only one value can apply", name, english.Plural(len(values), "time", ""))
			if isListFlag(line.cmd, name) {
				return nil, usage(problem.Next(err, "To combine the values, use `%s`", flagWithValue(name, strings.Join(values, ","))))
			}
			return nil, usage(problem.Next(err, "Specify it once, and run the command again for the other value"))
		}
		used := flagWithValue(name, last)
		if name == "user" || strings.Contains(last, "@") { // the value may contain a password
			used = "the last value"
		}
		warning := fmt.Sprintf("warning: --%s was specified %s, so only %s is used", name, english.Plural(len(values), "time", ""), used)
		if isListFlag(line.cmd, name) {
			warning += fmt.Sprintf(". To combine the values, use `%s`", flagWithValue(name, strings.Join(values, ",")))
		}
		warnings = append(warnings, warning)
	}
	return warnings, nil
}

// overrides reports whether a flag's later value cancels the effect of an earlier one. It does not if the flag collects its values, or if
// both mean the same, as 60s and 1m do.
func (c commandLine) overrides(proc *process, name, earlier, later string) bool {
	first, isValid := c.parsed(proc, name, earlier)
	second, _ := c.parsed(proc, name, later)
	both, areValid := c.parsed(proc, name, earlier, later)
	return isValid && areValid && first != second && both == second
}

// parsed returns the value that a flag has after the given values have been set. It works on a copy of the command.
func (c commandLine) parsed(proc *process, name string, values ...string) (result string, isValid bool) {
	cmd, _, err := newRoot(proc).Find(strings.Fields(c.cmd.CommandPath())[1:])
	if err != nil {
		return "", false
	}
	flag := cmd.Flags().Lookup(name)
	if flag == nil {
		return "", false
	}
	for _, value := range values {
		if flag.Value.Set(value) != nil {
			return "", false
		}
	}
	return flag.Value.String(), true
}

// flagWithValue returns a flag as it can be typed in a shell.
func flagWithValue(name, value string) string { return "--" + name + "=" + shell.Quote(value) }

package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/etcd-drill/etcd-drill/deploy"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdversion"
	"github.com/etcd-drill/etcd-drill/internal/hunt"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// builtinSuite is the value of --scenario that selects the embedded files. It acts as their directory, so builtin/wal.yaml selects one.
const builtinSuite = "builtin"

// loadScenarios returns the scenarios that --scenario selects.
func (r *rehearseCommand) loadScenarios(flags *pflag.FlagSet) (scenarioSet, error) {
	if !selectsBuiltin(r.proc, r.scenario) {
		return readScenarioSet(r.proc, r.scenario)
	}
	selected := path.Clean(filepath.ToSlash(r.scenario))
	if selected == upgradeSuite || path.Dir(selected) == upgradeSuite {
		return upgradeScenarios(selected, r.spec)
	}
	if selected == ownCodeSuite || path.Dir(selected) == ownCodeSuite {
		return ownCodeScenarios(selected, flags.Changed("members"))
	}
	files, err := builtinScenarios(builtin.Files(), builtinSuite, selected)
	if err != nil {
		return scenarioSet{}, err
	}
	known, err := hunt.ParseKnown(deploy.KnownFindings(), func(name string) bool { return flags.Lookup(name) != nil })
	if err != nil {
		return scenarioSet{}, fmt.Errorf("read the embedded known findings: %w", err)
	}
	return scenarioSet{files: files, known: known, assertions: "all", skip: reasonToSkip}, nil
}

// selectsBuiltin reports whether a value of --scenario refers to the embedded files. Anything named builtin in the working directory hides
// all of them, so that a mistyped name of the user's own file never runs a different one.
func selectsBuiltin(proc *process, value string) bool {
	first, _, _ := strings.Cut(filepath.ToSlash(value), "/")
	_, err := os.Lstat(proc.path(builtinSuite))
	return first == builtinSuite && os.IsNotExist(err)
}

// builtinScenarios returns all files of a suite if selected is the suite's name, and otherwise the one with that name.
func builtinScenarios(dir fs.FS, suite, selected string) (files []scenarioText, _ error) {
	names, err := fs.Glob(dir, "*")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		if name = path.Join(suite, name); selected == suite || selected == name {
			files = append(files, scenarioText{name: name, text: string(text), isBuiltin: true})
		}
	}
	if files == nil {
		return nil, fmt.Errorf("there is no scenario %q. The suites are %s, %s and %s, and the files in %s/ are %s",
			selected, builtinSuite, ownCodeSuite, upgradeSuite, suite, strings.Join(names, ", "))
	}
	return files, nil
}

// maxFilledLog limits the Raft entries that the built-in suite commits in order to cause one Raft snapshot.
const maxFilledLog = 20_000

// reasonToSkip returns why a built-in scenario cannot run on the machine, or "" if it can.
func reasonToSkip(s spec.Spec, machine explore.Machine) string {
	if err := spec.Needs(s)(machine.Abilities); err != nil {
		return err.Error()
	}
	parsed, _ := spec.ParseScenario(s) // the spec has been checked
	for _, step := range parsed.Steps {
		if err := spec.CheckRuntimeFor(machine.Runtime, step); err != nil {
			return err.Error()
		}
	}
	if i := slices.IndexFunc(machine.EtcdVersions, etcdversion.LacksBump); i >= 0 && spec.HasBump(s) {
		return fmt.Sprintf("etcd %s cannot bump the revision", machine.EtcdVersions[i])
	}
	if i := slices.IndexFunc(machine.EtcdVersions, etcdversion.RefusesAddWhileDown); i >= 0 && addsStrictlyWhileDown(s, parsed.Steps) {
		return fmt.Sprintf("etcd %s adds no member while another one is down", machine.EtcdVersions[i])
	}
	if !slices.ContainsFunc(parsed.Steps, func(step scenario.Step) bool { return step.Request == scenario.RequestFillLog }) {
		return ""
	}
	for _, version := range machine.EtcdVersions {
		if entries := s.MaxLogEntries(version); entries > maxFilledLog {
			return fmt.Sprintf("etcd %s sends a Raft snapshot only after %d entries, which takes too long", version, entries)
		}
	}
	return ""
}

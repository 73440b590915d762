package main

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/hunt/explore"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

func TestBuiltinSuiteIsSelectedUnlessThePathExists(t *testing.T) {
	t.Parallel()
	r, flags := scenarioCommand(t, nil, "--scenario", "builtin")
	load := func(value string) (scenarioSet, error) {
		r.scenario = value
		return r.loadScenarios(flags)
	}
	for _, value := range []string{"builtin", "builtin/"} {
		if set, err := load(value); err != nil || len(set.files) < 2 || len(set.known) == 0 || set.assertions != "all" {
			t.Errorf("%s: got %d files, %d known findings, the assertions %q and %v", value, len(set.files), len(set.known), set.assertions, err)
		}
	}
	if set, err := load("builtin/wal.yaml"); err != nil || len(set.files) != 1 || set.files[0].name != "builtin/wal.yaml" {
		t.Errorf("got %+v, %v; want one file", set.files, err)
	}
	if _, err := load("builtin/wall.yaml"); err == nil || !strings.Contains(err.Error(), "wal.yaml") {
		t.Errorf("got %v, want an error that lists the files", err)
	}
	if _, err := load("./builtin"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v for an explicit path, want a missing file", err)
	}

	if err := os.Mkdir(r.proc.path("builtin"), 0o700); err != nil {
		t.Fatal(err)
	}
	writeFiles(t, r.proc.dir, map[string]string{"builtin/own.yaml": "steps: [compact]"})
	if set, err := load("builtin"); err != nil || len(set.files) != 1 || set.known != nil || set.assertions != "" {
		t.Errorf("got %+v, %v; want only the user's file", set, err)
	}
	if _, err := load("builtin/wal.yaml"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want a missing file in the user's directory", err)
	}
}

func TestBuiltinSuiteIsValidAndSkipsOnlyWhatCannotRun(t *testing.T) {
	t.Parallel()
	lacking := harness.ErrUnsupported
	unprivileged := harness.Abilities{Isolate: lacking, Cut: lacking, LoseMachine: lacking, FaultyDisks: lacking, SlowNetwork: lacking}
	needRoot := []string{"builtin/deposed-leader.yaml", "builtin/disk-failures.yaml"}
	addsWhileDown := []string{"builtin/add-while-down.yaml"}
	r, flags := scenarioCommand(t, nil, "--scenario", "builtin")
	set, err := r.loadScenarios(flags)
	if err != nil {
		t.Fatal(err)
	}
	var specs []spec.Spec
	for _, file := range set.files {
		s, _, err := r.parseScenario(file, flags)
		if err != nil {
			t.Fatal(err)
		}
		specs = append(specs, s)
	}
	for version, want := range map[string][]string{
		"3.4.45": slices.Concat(addsWhileDown, needRoot, []string{"builtin/raft-snapshot.yaml"}),
		"3.5.21": slices.Concat(addsWhileDown, needRoot, []string{"builtin/raft-snapshot.yaml"}),
		"3.5.30": slices.Concat(needRoot, []string{"builtin/raft-snapshot.yaml"}),
		"3.6.10": slices.Concat(addsWhileDown, needRoot),
		"3.6.11": needRoot,
		"3.7.5":  needRoot,
	} {
		var skipped []string
		for _, s := range specs {
			if set.skip(s, explore.Machine{Abilities: unprivileged, EtcdVersions: []string{version}}) != "" {
				skipped = append(skipped, s.ScenarioFile)
			}
		}
		if !slices.Equal(skipped, want) {
			t.Errorf("etcd %s skips %q, want %q", version, skipped, want)
		}
	}
}

func TestBuiltinFileKeepsItsEtcdFlagsAndMayLackFeatures(t *testing.T) {
	t.Parallel()
	r, flags := scenarioCommand(t, nil, "--scenario", "builtin/wal.yaml", "--etcd-flag", "pre-vote=false", "--etcd-flag", "max-wals=9")
	set, err := r.loadScenarios(flags)
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := r.parseScenario(set.files[0], flags)
	if err != nil || s.EtcdFlag("pre-vote") != "false" || s.EtcdFlag("max-wals") != "1" {
		t.Errorf("got %q, %v; want the file's flags and pre-vote", s.EtcdFlags, err)
	}
	if spec.NeedsWholeProfile(s) || !spec.NeedsWholeProfile(r.spec) {
		t.Error("want an optional profile, and only for the file")
	}
}

func TestBuiltinFilesHaveProfilesThatTheirReproductionsKeep(t *testing.T) {
	t.Parallel()
	r, flags := scenarioCommand(t, nil, "--scenario", "builtin")
	set, err := r.loadScenarios(flags)
	if err != nil {
		t.Fatal(err)
	}
	findings, err := r.newScenarioHunt(flags, set.known)
	if err != nil {
		t.Fatal(err)
	}
	unused := profile.Names()
	for _, file := range set.files {
		s, _, err := r.parseScenario(file, flags)
		if err != nil || s.Profile == "" || s.Profile == profile.JWT && !s.Auth {
			t.Errorf("%s: got the profile %q and %v; want one that has an effect", file.name, s.Profile, err)
		}
		unused = slices.DeleteFunc(unused, func(name string) bool { return name == s.Profile })
		c, err := findings.caseOf(s, "process")
		again, _, parseErr := r.parseScenario(scenarioText{name: "issue-1.yaml", text: c.File()}, flags)
		if err := errors.Join(err, parseErr); err != nil || again.Profile != s.Profile {
			t.Errorf("%s: its reproduction has the profile %q and %v, want %q", file.name, again.Profile, err, s.Profile)
		}
	}
	if len(unused) > 0 {
		t.Errorf("no file has the profiles %q", unused)
	}
}

func TestFilesWithMistakesAreSkippedWhereTheyCannotRun(t *testing.T) {
	t.Parallel()
	specOf := func(files fs.FS, name, restoreCommand string) spec.Spec {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			t.Fatal(err)
		}
		s := spec.DefaultSpec()
		s.Scenario = string(text)
		s.RestoreCommand = restoreCommand
		return s
	}
	refusals := specOf(builtin.Files(), "refusals.yaml", "")
	corrupt := func(command string) spec.Spec {
		return spec.Derived(specOf(builtin.RecoveryFiles(), "corrupt-backup.yaml", command))
	}
	for _, c := range []struct{ got, want string }{
		{reasonToSkip(refusals, explore.Machine{Runtime: "kube"}), "--runtime kube cannot run the step start"},
		{reasonToSkip(refusals, explore.Machine{Runtime: "docker"}), ""},
		{spec.ReasonToSkipOwnCode(corrupt(""), false), "needs --restore-command"},
		{spec.ReasonToSkipOwnCode(corrupt("./restore.sh"), true), ""},
	} {
		if !strings.Contains(c.got, c.want) || (c.got == "") != (c.want == "") {
			t.Errorf("got the reason %q; want %q", c.got, c.want)
		}
	}
}

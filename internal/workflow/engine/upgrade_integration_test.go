//go:build integration

package engine_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow"
	"github.com/etcd-drill/etcd-drill/internal/workflow/runtest"
)

func TestScenarioChangesBuildsAndFlags(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(1, "backup: a; upgrade: all; restart: {members: all, etcd-flag: [max-wals=7]}; "+
		"downgrade: {members: all, by: replacement}; wipe: all; restore: {name: a, etcd: original}; upgrade: all")
	s.RestoreEtcd = release.Default
	s.EtcdFlags = "strict-reconfig-check=false"
	opts := runtest.ScenarioOptions(t)
	result := runtest.MustPass(t, s, opts)

	// Each change of a build or a flag gives the member a new node, which has a log of its own.
	logs, err := filepath.Glob(artifacts.Folder(opts.Folder).EtcdLog("m*"))
	if err != nil {
		t.Fatal(err)
	}
	var starts []string
	for _, path := range slices.DeleteFunc(logs, func(path string) bool { return strings.Contains(path, "returned") }) {
		log, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		start := filepath.Base(filepath.Dir(path))[:len("m1")]
		if strings.Contains(string(log), "--max-wals=7") {
			start += " with the flag"
		}
		starts = append(starts, start)
	}
	slices.Sort(starts)
	want := []string{"m1", "m1", "m1 with the flag", "m2 with the flag", "m2 with the flag", "m2 with the flag"}
	if !slices.Equal(starts, want) {
		t.Errorf("got the nodes %q, want %q", starts, want)
	}
	rollout := runtest.ReadEvidence(t, artifacts.Folder(opts.Folder)).Scenario.Rollout
	isPassed := func(r verdict.Result) bool {
		return r.Check == verdict.CheckRollout && r.Subject == "m2" && r.State == verdict.Passed
	}
	if rollout == nil || rollout.Members[0].Expected.Storage == "" || !slices.ContainsFunc(result.Verdict.Checks, isPassed) {
		t.Errorf("got the evidence %+v and the checks %+v; want the versions of m2", rollout, result.Verdict.Checks)
	}
	if changes := result.Scenario.MemberChanges; changes[len(changes)-1].Version != release.Default {
		t.Errorf("got the member changes %+v; want the last to have the version %s", changes, release.Default)
	}
}

func TestScenarioRejectsAFlagThatABuildLacksBeforeItStarts(t *testing.T) {
	t.Parallel()
	s := runtest.ScenarioSpec(1, "upgrade: all")
	s.RestoreEtcd = release.Default
	s.EtcdFlags = "enable-v2=true"
	opts := runtest.ScenarioOptions(t)
	opts.Notify = func(event artifacts.Event) {
		if event.Name == artifacts.EventStarting {
			t.Error("a cluster was started")
		}
	}
	if _, err := workflow.Rehearse(t.Context(), s, opts); !errors.Is(err, spec.ErrUsage) || !strings.Contains(err.Error(), "enable-v2") {
		t.Errorf("got %v, want a usage error about the flag", err)
	}
}

//go:build integration

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestAFlagThatABuildRejectsIsQuoted(t *testing.T) {
	t.Parallel()
	cmd := localBuild(t, "--etcd . --members 1 --fault kill --etcd-flag my-own=1 --out run")
	etcd := filepath.Join(cmd.Dir, "etcd")
	hidden := filepath.Join(t.TempDir(), "etcd")
	// Like an image, this build cannot be asked in advance.
	wrapper := "#!/bin/sh\n[ \"$2\" = --version ] || exec '" + hidden + "' \"$@\"\n"
	if err := errors.Join(os.Rename(etcd, hidden), subprocess.WriteProgram(etcd, []byte(wrapper), 0o700)); err != nil {
		t.Fatal(err)
	}
	NewWithT(t).Expect(requireExit(t, cmd, exitNoVerdict)).To(And(
		ContainSubstring("flag provided but not defined: -my-own"), Not(ContainSubstring("grpc-proxy"))))
}

func TestEtcdFlagsAreCheckedBeforeAnythingStarts(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"unit.yaml":  "etcd-flag:\n- pre-vote=true\n- election-timeout=2s\nsteps: [compact]",
		"ratio.yaml": "etcd-flag:\n- pre-vote=true\n- heartbeat-interval=300\nsteps: [compact]",
	}
	for args, want := range map[string]string{
		"--scenario unit.yaml":                                  "unit.yaml:3: .*\n?.*election-timeout=2000",
		"--scenario ratio.yaml":                                 "ratio.yaml:3: .*5 times",
		"--etcd-flag election-timeout=2s":                       "election-timeout=2000",
		"--etcd-flag election-timeout=60000":                    "at most 50000",
		"--etcd-flag heartbeat-interval=0":                      "greater than 0",
		"--etcd-flag max-request-bytes=2GB":                     `invalid value "2GB" for flag -max-request-bytes`,
		"--etcd-flag snapshot-cuont=5":                          "not defined: -snapshot-cuont",
		"--etcd-flag max-txn-ops=few --etcd 3.5":                `invalid value "few"`,
		"--etcd-flag unsafe-no-fsync=yes --scenario ratio.yaml": `invalid boolean value "yes"`,
	} {
		NewWithT(t).Expect(usageErrorOf(t, files, strings.Fields("rehearse --dry-run "+args)...)).To(MatchRegexp(want), args)
	}
	for _, args := range []string{
		"--etcd-flag election-timeout=0x200 --etcd-flag max-wals=1",
		"--etcd-flag election-timeout=200 --etcd-flag heartbeat-interval=20",
		"--etcd 3.5 --etcd-flag experimental-compaction-batch-limit=5 --etcd-flag v2-deprecation=not-yet",
		"--etcd . --etcd-flag my-own=2s --etcd-flag feature-gates=MyOwn=true --etcd-flag election-timeout=200",
	} {
		runInProcess(t, nil, exitPassed, strings.Fields("rehearse --dry-run "+args)...)
	}
}

// localBuild returns a rehearse command whose working directory has etcd, etcdctl and etcdutl.
func localBuild(t *testing.T, args string) *exec.Cmd {
	t.Helper()
	cmd := rehearseIn(t, nil, args)
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		if err := os.Symlink(cmd.Path, filepath.Join(cmd.Dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return cmd
}

func TestALocalBuildIsAskedAboutFlags(t *testing.T) {
	t.Parallel()
	NewWithT(t).Expect(requireExit(t, localBuild(t, "--dry-run --etcd . --etcd-flag my-own=1"), exitUsage)).To(
		ContainSubstring("flag provided but not defined: -my-own"))
	requireExit(t, localBuild(t, "--dry-run --etcd . --etcd-flag max-wals=1"), exitPassed)
}

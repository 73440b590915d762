package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

// rehearseIn returns a rehearse command whose working directory has the files.
func rehearseIn(t *testing.T, files map[string]string, args string) *exec.Cmd {
	t.Helper()
	cmd := userCommand(t, strings.Fields("rehearse "+args)...)
	writeFiles(t, cmd.Dir, files)
	return cmd
}

func TestADryRunWarnsOfACertainBadResult(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	files := map[string]string{"a.yaml": "max-lost: 0\nsteps:\n- backup: a\n- writes: 5\n- restore: a\n- wait: 2m\n- wipe: all"}
	_, stderr := runInProcess(t, files, exitPassed, strings.Fields("rehearse --dry-run --scenario a.yaml --timeout 1m")...)
	g.Expect(stderr).To(MatchRegexp("Warning: a.yaml:5: .*max-lost.*\nWarning: a.yaml:6: .*--timeout.*\nWarning: a.yaml:7: .*NO VERDICT"))
	stdout, _ := runInProcess(t, files, exitPassed, strings.Fields("rehearse --dry-run --scenario a.yaml -w json --max-lost 5")...)
	var previews []struct{ Warnings []string }
	g.Expect(json.Unmarshal([]byte(stdout), &previews)).To(Succeed())
	g.Expect(previews).To(ConsistOf(HaveField("Warnings", ConsistOf(HavePrefix("a.yaml:7: ")))))

	examples, err := filepath.Abs("../../docs/examples/scenarios")
	g.Expect(err).NotTo(HaveOccurred())
	stdout, stderr = runInProcess(t, nil, exitPassed, "rehearse", "--dry-run", "--scenario", examples)
	g.Expect(stdout + stderr).NotTo(ContainSubstring(".yaml:"))
}

// workflowCommand matches what a GitHub runner executes.
var workflowCommand = regexp.MustCompile(`(?m)^\s*::|##\[`)

func TestAScenarioCannotIssueWorkflowCommands(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	const name = "::stop-commands::t ##[error]x"
	valid := map[string]string{"::warning::##[error].yaml": "name: '" + name + "'\nsteps: [wipe: all]"}
	printed, err := rehearseIn(t, valid, "--dry-run --scenario .").Output()
	g.Expect(err).NotTo(HaveOccurred())
	for args, files := range map[string]map[string]string{
		"--dry-run --scenario .":         valid,
		"--dry-run --scenario . -w json": {"again.yaml": string(printed)},
		"--scenario . --etcd ./missing":  valid,
		"--scenario .":                   {"a.yaml": "steps: ['##[error]']", "b\n ::error::.yaml": "", "c.yaml": "a: b: ##[error]"},
	} {
		output, _ := rehearseIn(t, files, args).CombinedOutput()
		g.Expect(string(output)).To(ContainSubstring("error]"), args)
		g.Expect(workflowCommand.Match(output)).To(BeFalse(), "%s:\n%s", args, output)
	}
	g.Expect(rehearseIn(t, map[string]string{"a.yaml": string(printed)}, "--dry-run --scenario .").Output()).To(Equal(printed))
}

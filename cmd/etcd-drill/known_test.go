package main

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
)

func TestEveryFieldOfAKnownEntryAppliesOrIsRefused(t *testing.T) {
	t.Parallel()
	files := map[string]string{"a.yaml": "steps: [backup: a, restore: a]", "k": "- {kind: stale-id, flags: {fault: wipe}, reason: r}"}
	for _, args := range []string{
		"rehearse --runbook true", "rehearse --restore-command true", "rehearse --scenario a.yaml --backup-command true",
		"check a.db --runbook true",
	} {
		_, stderr := runInProcess(t, files, exitUsage, strings.Fields(args+" --known k")...)
		NewWithT(t).Expect(stderr).To(ContainSubstring("entry 1 has flags"), args)
	}
	runInProcess(t, files, exitPassed, strings.Fields("rehearse --dry-run --scenario a.yaml --known k")...)
}

func TestAScenarioWithoutOwnCodeAcceptsRisksInItsVerdict(t *testing.T) {
	t.Parallel()
	_, f := huntFile(t, "")
	NewWithT(t).Expect(f.spec.Known).To(ContainSubstring("lease-early"))
}

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
)

// The test binary runs itself as GitHub would, with a test that publishes a result.
func TestTestsIgnoreTheirOwnCIJob(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	self, err := os.Executable()
	g.Expect(err).NotTo(HaveOccurred())
	job := t.TempDir()
	cmd := exec.CommandContext(t.Context(), self, "-test.v", "-test.run=^TestNoAnnotationsOutsideGitHub$")
	cmd.Env = append(os.Environ(), "PATH="+job, "CI=true", envActions+"=true",
		envSummary+"="+filepath.Join(job, "summary"), envOutput+"="+filepath.Join(job, "output"))
	g.Expect(requireExit(t, cmd, 0)).To(ContainSubstring("PASS: TestNoAnnotations"))
	g.Expect(os.ReadDir(job)).To(BeEmpty())
}

func TestNoAnnotationsOutsideGitHub(t *testing.T) {
	t.Parallel()
	output := requireExit(t, userCommand(t, "rehearse", "--count", "0"), exitUsage)
	NewWithT(t).Expect(output).NotTo(ContainSubstring("::error"))
}

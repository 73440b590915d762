package repo_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestEveryMakeTargetIsListed looks for each target in the output of make help, and in the pages that the output refers to.
func TestEveryMakeTargetIsListed(t *testing.T) {
	const maxShown = 14
	help, err := exec.CommandContext(t.Context(), "make", "--no-print-directory", "help").Output()
	if err != nil {
		t.Fatalf("make help: %v", err)
	}
	listed := captures(`(?m)^([a-z0-9-]+)  `, string(help))
	if len(listed) > maxShown {
		t.Errorf("make help shows %d targets, want at most %d; list the others in CONTRIBUTING.md", len(listed), maxShown)
	}
	pages := captures(`(\S+\.md)\b`, string(help))
	for _, page := range pages {
		listed = append(listed, captures("`make ([a-z0-9-]+)", readText(t, page))...)
	}
	targets := strings.Fields(strings.Join(captures(`(?m)^([a-z][a-z0-9 -]*):(?:[^=]|$)`, readText(t, "Makefile")), " "))
	if !slices.Contains(targets, "build") {
		t.Fatalf("build is not among the targets that were found: %v", targets)
	}
	for _, target := range targets {
		if !slices.Contains(listed, target) {
			t.Errorf("make %s is listed neither by make help nor in %v", target, pages)
		}
	}
	for _, name := range listed {
		if !slices.Contains(targets, name) {
			t.Errorf("make %s is listed, but the Makefile has no such target", name)
		}
	}
}

// captures returns the first group of each match.
func captures(pattern, text string) (groups []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

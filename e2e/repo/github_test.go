package repo_test

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// filesWithSteps returns the action, the workflows, and the pages and examples that can quote a workflow.
func filesWithSteps(t *testing.T) []string {
	t.Helper()
	paths := []string{"action.yml", "README.md", "CONTRIBUTING.md"}
	for _, root := range []string{".github", "docs", "deploy"} {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if slices.Contains([]string{".yml", ".yaml", ".md"}, filepath.Ext(path)) {
				paths = append(paths, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

// An organization that requires pinned actions also refuses a composite action whose own steps are not pinned.
func TestActionsArePinnedByCommit(t *testing.T) {
	own := regexp.MustCompile(`^(\./|etcd-drill/etcd-drill@)`)
	pinned := regexp.MustCompile(`^[\w./-]+@[0-9a-f]{40} # v\d+\.\d+\.\d+$`)
	found := 0
	for _, path := range filesWithSteps(t) {
		for _, action := range captures(`(?m)(?:^[ -]*|[{,] *)uses: +(.*)`, readText(t, path)) {
			found++
			if !own.MatchString(action) && !pinned.MatchString(action) {
				t.Errorf("%s uses %s, want OWNER/NAME@COMMIT # vX.Y.Z", path, action)
			}
		}
	}
	if found == 0 {
		t.Error("found no actions")
	}
}

// sudo-rs, which is Ubuntu 26.04's sudo, ignores -E and a --preserve-env without a list.
func TestSudoListsItsVariables(t *testing.T) {
	bare := regexp.MustCompile(`sudo (-E|--preserve-env) .*`)
	for _, path := range append(filesWithSteps(t), ".ci/run", "Makefile") {
		for _, command := range bare.FindAllString(readText(t, path), -1) {
			t.Errorf("%s: %s: want --preserve-env=LIST", path, command)
		}
	}
}

func TestSudoPreservesTheJobsVariables(t *testing.T) {
	for _, path := range []string{".github/workflows/ci.yml", ".github/workflows/nightly.yml"} {
		var workflow struct {
			Jobs map[string]struct {
				Env   map[string]any
				Steps []struct{ Run string }
			}
		}
		if err := yaml.Unmarshal([]byte(readText(t, path)), &workflow); err != nil {
			t.Fatal(err)
		}
		for name, job := range workflow.Jobs {
			var script strings.Builder
			for _, step := range job.Steps {
				script.WriteString(step.Run + "\n")
			}
			for _, list := range captures(`--preserve-env=(\S+)`, script.String()) {
				for variable := range job.Env {
					if !slices.Contains(strings.Split(list, ","), variable) {
						t.Errorf("%s: the job %s sets %s, but sudo preserves only %s", path, name, variable, list)
					}
				}
			}
		}
	}
}

func TestNightlyCoversVulnerabilitiesAndTheNewestGo(t *testing.T) {
	nightly := readText(t, ".github/workflows/nightly.yml")
	for _, want := range []string{"golang.org/x/vuln/cmd/govulncheck@", "go-version: stable"} {
		if !strings.Contains(nightly, want) {
			t.Errorf("nightly.yml has no step with %q", want)
		}
	}
}

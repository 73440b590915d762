package repo_test

import (
	"cmp"
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// make selects a level's Go tests by their files' names, and go test by their build constraints. If the two disagreed, a test would run
// at the wrong level, or never.
func TestFileNamesShowTheLevels(t *testing.T) {
	seen := map[string]bool{}
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() && slices.Contains([]string{"build", ".git", "testdata"}, entry.Name()) {
			return cmp.Or(err, filepath.SkipDir)
		}
		if !strings.HasSuffix(path, "_test.go") {
			return nil
		}
		text := readText(t, path)
		tags := regexp.MustCompile(`[!\w]+`).FindAllString(strings.Join(captures(`(?m)^//go:build (.*)`, text), ""), -1)
		named := strings.Join(captures(`_(integration|nightly|soak|kube)(?:_linux)?_test\.go$`, path), "")
		seen[named] = true
		tagged := ""
		for _, level := range []string{"integration", "kube", "nightly", "soak"} {
			if slices.Contains(tags, level) {
				tagged = level
			}
		}
		hasTests := regexp.MustCompile(`(?m)^func Test\w*\(t `).MatchString(text)
		if named != tagged && (hasTests || named != "") {
			t.Errorf("%s has the level %q in its name, and %q in its build constraint", path, named, tagged)
		}
		if dir := filepath.Dir(path); slices.Contains(tags, "e2e") && hasTests && named == "" &&
			!regexp.MustCompile(`(?m)^e2e:.*(\n\t.*)* \./`+dir+`( |$)`).MatchString(readText(t, "Makefile")) {
			t.Errorf("%s has the tag e2e, but make e2e does not run its package", path)
		}
		return nil
	})
	if err != nil || len(seen) != 5 {
		t.Errorf("got error %v and files of the levels %v, want four levels and the unit tests", err, seen)
	}
}

// The drills in the tests must not write to the summary or the outputs of the GitHub job that runs them.
func TestLevelsHideTheGitHubJob(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "make", "scenarios", "GO=env #", "REPORTS="+t.TempDir())
	cmd.Env = append(cmd.Environ(), "MAKEFLAGS=", "GITHUB_ACTIONS=true", "GITHUB_OUTPUT=o", "RUNNER_TEMP=t")
	env, err := cmd.Output()
	if err != nil || !strings.Contains(string(env), "RAPID_SEED=") || regexp.MustCompile(`(?m)^(GITHUB_|RUNNER_)`).Match(env) {
		t.Errorf("got error %v and this environment, want the seed and no variables of the job:\n%s", err, env)
	}
}

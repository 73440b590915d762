package etcddrill_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestWorkflowsPinTheirRunners(t *testing.T) {
	paths, _ := filepath.Glob(".github/workflows/*.yml") // the pattern is valid
	for _, path := range paths {
		text := readText(t, path)
		next := strings.Count(text, "runs-on: ubuntu-26.04")
		if strings.Count(text, "runs-on:") != strings.Count(text, "runs-on: ubuntu-24.04")+next {
			t.Errorf("%s has a job that does not pin its Ubuntu version", path)
		}
		if (next > 0) != (filepath.Base(path) == "nightly.yml") {
			t.Errorf("%s has %d jobs on Ubuntu 26.04, which only the nightly workflow must test", path, next)
		}
	}
	if !regexp.MustCompile(`\n  test:\n.*\n +timeout-minutes: 90\n`).MatchString(readText(t, ".github/workflows/ci.yml")) {
		t.Error("the CI job takes an hour, and needs a limit of 90 minutes")
	}
}

// Go 1.20 accepts flags only after the subcommand, and cannot read the main module's go.mod, which make and the scripts in .ci need.
func TestStepsWithTheFixturesGoWorkWithIt(t *testing.T) {
	paths, _ := filepath.Glob(".github/workflows/*.yml") // the pattern is valid
	steps := 0
	for _, path := range paths {
		for _, job := range regexp.MustCompile(`(?m)^  \S+:$`).Split(readText(t, path), -1) {
			_, after, _ := strings.Cut(job, "go-version-file: fixture/go.mod")
			after, _, _ = strings.Cut(after, "actions/setup-go")
			for _, step := range regexp.MustCompile(`\brun: (.*)`).FindAllStringSubmatch(after, -1) {
				steps++
				if !regexp.MustCompile(`^go [a-z]+ -C fixture `).MatchString(step[1]) {
					t.Errorf("%s runs %q with Go 1.%d, want go SUBCOMMAND -C fixture", path, step[1], fixtureMinor)
				}
			}
		}
	}
	if steps == 0 {
		t.Errorf("no workflow tests the fixture module with Go 1.%d", fixtureMinor)
	}
}

// TestSuitesHideTheCIJob runs .ci/suites in a copy, with a script in place of go that prints its environment.
func TestSuitesHideTheCIJob(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, ".ci"), os.DirFS(".ci")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte("#!/bin/sh\nenv\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(dir, ".ci/suites"), "vet")
	cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "CI=true", "GITHUB_ACTIONS=true", "GITHUB_OUTPUT=o", "RUNNER_TEMP=t"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	env := readText(t, filepath.Join(dir, "build/reports/vet.log"))
	if !strings.Contains(env, "RAPID_SEED=") || regexp.MustCompile(`(?m)^(CI=|GITHUB_|RUNNER_)`).MatchString(env) {
		t.Errorf("got this environment, want the seed and no variables of the CI job:\n%s", env)
	}
}

func TestNightlyTestsHavePromtool(t *testing.T) {
	if !regexp.MustCompile(`\.ci/promtool .*\n.* make test-all `).MatchString(readText(t, ".github/workflows/nightly.yml")) {
		t.Error("the nightly workflow skips the tests of the alert rules")
	}
}

func TestLatestImageIsTestedFirst(t *testing.T) {
	if regexp.MustCompile(`(?m)^[^#\n]*\blatest\b`).MatchString(readText(t, ".goreleaser.yaml")) {
		t.Error("GoReleaser pushes the latest image before it is tested")
	}
	_, afterTest, _ := strings.Cut(readText(t, ".github/workflows/release.yml"), "name: Test the published image")
	if !strings.Contains(afterTest, "make publish-latest") {
		t.Error("the release workflow does not push the latest image after the test")
	}
}

// TestPublishUsesTheChangelogAndAPublishedBase runs the Makefile in a copy, with scripts in place of the tools that publish.
func TestPublishUsesTheChangelogAndAPublishedBase(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"Makefile":                  readText(t, "Makefile"),
		".goreleaser.yaml":          readText(t, ".goreleaser.yaml"),
		".github/release-notes":     readText(t, ".github/release-notes"),
		"CHANGELOG.md":              "## 1.2.3\n\n- A fix.\n",
		"packaging/with-base-image": "#!/bin/sh\nexec \"$@\"\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "make", "-C", dir, "publish", "publish-latest", "CRANE=echo crane", "GORELEASER=echo goreleaser")
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "KO_DOCKER_REPO=registry.example/r", "GORELEASER_CURRENT_TAG=v1.2.3")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	config := readText(t, filepath.Join(dir, "build/goreleaser.yaml"))
	got := string(out) + config + readText(t, filepath.Join(dir, "build/release-notes.md"))
	for _, want := range []string{
		"etcd-drill-base registry.example/r:base-v1.2.3\n", "base_image: registry.example/r:base-v1.2.3\n",
		"--config build/goreleaser.yaml", "--release-notes build/release-notes.md", "- A fix.", "crane tag registry.example/r:v1.2.3 latest",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the commands, the configuration and the notes lack %q. The commands were:\n%s", want, out)
		}
	}
}

// TestReleaseTagsTheFixtureModule runs the Makefile with scripts in place of gh and git.
func TestReleaseTagsTheFixtureModule(t *testing.T) {
	tools := t.TempDir()
	for name, script := range map[string]string{"gh": `echo "$@"`, "git": `[ "$*" = "rev-parse HEAD" ] && echo abc123`} {
		if err := os.WriteFile(filepath.Join(tools, name), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "make", "publish-fixture")
	cmd.Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "GITHUB_REPOSITORY=o/r", "GORELEASER_CURRENT_TAG=v1.2.3"}
	const want = "api repos/o/r/git/refs --silent -f ref=refs/tags/fixture/v1.2.3 -f sha=abc123\n"
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("got %q and error %v, want %q", out, err, want)
	}

	workflow := readText(t, ".github/workflows/release.yml")
	if _, afterTest, _ := strings.Cut(workflow, "name: Test the published image"); !strings.Contains(afterTest, "make publish-fixture") {
		t.Error("the release workflow does not tag the fixture module after the test")
	}
	if !regexp.MustCompile(`\n    tags: \["v[^"/]*"\]\n`).MatchString(workflow) {
		t.Error("a tag of the fixture module may trigger a release")
	}
	if !strings.Contains(readText(t, ".goreleaser.yaml"), `ignore_tags: ["fixture/*"]`) {
		t.Error("GoReleaser does not ignore the tags of the fixture module")
	}
}

func TestReleaseNotes(t *testing.T) {
	const changelog = "# Changelog\n\n## Unreleased\n\nNext.\n\n## 1.2.30\n\nOther.\n\n" +
		"## 1.2.3\n\n### Fixes\n\n[a](docs/a.md) [b](https://b.example)\n\n## 1.2.2\n\nOld.\n"
	for tag, want := range map[string]string{
		"v1.2.3":      "### Fixes\n\n[a](https://github.com/o/r/blob/v1.2.3/docs/a.md) [b](https://b.example)\n",
		"v1.2.2-rc.1": "Old.\n",
		"v1.3.0-rc.1": "Next.\n",
		"v1.3.0":      "", // an error
	} {
		cmd := exec.CommandContext(t.Context(), ".github/release-notes", tag)
		cmd.Env = append(os.Environ(), "GITHUB_REPOSITORY=o/r")
		cmd.Stdin = strings.NewReader(changelog)
		if got, err := cmd.Output(); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q and error %v, want %q", tag, got, err, want)
		}
	}
}

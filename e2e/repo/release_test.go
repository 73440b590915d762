package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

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
		if err := subprocess.WriteProgram(path, []byte(text), 0o700); err != nil {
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
		if err := subprocess.WriteProgram(filepath.Join(tools, name), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "make", "publish-fixture")
	cmd.Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "GITHUB_REPOSITORY=o/r", "GORELEASER_CURRENT_TAG=v1.2.3"}
	const want = "api repos/o/r/git/refs --silent -f ref=refs/tags/fixture/v1.2.3 -f sha=abc123\n"
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("got %q and error %v, want %q", out, err, want)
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

// Package packaging_test tests the scripts and the configuration that build and install a release.
package packaging_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// submatches returns the first group of each match of a multi-line pattern. There must be at least one.
func submatches(t *testing.T, pattern, path string) []string {
	t.Helper()
	var found []string
	for _, match := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(read(t, path), -1) {
		found = append(found, match[1])
	}
	if len(found) == 0 {
		t.Fatalf("nothing in %s matches %s", path, pattern)
	}
	return found
}

func TestStageTaggedRelease(t *testing.T) {
	const image = "registry.example/o/r:v1.2.3"
	program := filepath.Join(t.TempDir(), "etcd-drill") // cmd/etcd-drill tests the real completions and man pages
	must(t, os.WriteFile(program, []byte("#!/bin/sh\nif [ $1 = __man ]; then echo >\"$2/etcd-drill.1\"; fi\n"), 0o700))
	stage := t.TempDir()
	run := func() ([]byte, error) {
		cmd := exec.CommandContext(t.Context(), "./stage", stage, image)
		cmd.Env = append(os.Environ(), "ETCD_DRILL_PROGRAM="+program)
		return cmd.CombinedOutput()
	}
	if out, err := run(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	must(t, filepath.WalkDir(stage, func(path string, entry fs.DirEntry, err error) error {
		// The Dockerfile adds the scenarios to a local build.
		if err == nil && entry.Type().IsRegular() && filepath.Ext(path) != ".md" && entry.Name() != "Dockerfile" {
			if strings.Contains(read(t, path), "etcd-drill:devel") {
				t.Errorf("%s refers to an image that is not published", path)
			}
		}
		return err
	}))
	if !strings.Contains(read(t, filepath.Join(stage, "deploy/nightly.yaml")), image) {
		t.Errorf("nightly.yaml does not refer to %s", image)
	}
	if read(t, filepath.Join(stage, "CHANGELOG.md")) != read(t, "../CHANGELOG.md") {
		t.Error("the release has a different changelog than the repository")
	}
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		if target, err := os.Readlink(filepath.Join(stage, name)); target != "etcd-drill" {
			t.Errorf("%s links to %q (%v), want etcd-drill", name, target, err)
		}
	}
	for _, source := range submatches(t, `src: build/stage/([^,]+),`, "../.goreleaser.yaml") {
		if found, err := filepath.Glob(filepath.Join(stage, source)); len(found) == 0 {
			t.Errorf("the packages need %s, which is missing (%v)", source, err)
		}
	}
	licenses := read(t, filepath.Join(stage, "THIRD_PARTY_LICENSES"))
	for _, title := range []string{`Go`, `go.etcd.io/etcd/server/v3@.*/LICENSE`, `github.com/prometheus/client_golang@.*/NOTICE`} {
		if !regexp.MustCompile(`(?m)^=+ ` + title + `\n\n\s*\S`).MatchString(licenses) {
			t.Errorf("THIRD_PARTY_LICENSES has no text for %s", title)
		}
	}

	if out, err := run(); err == nil || !strings.Contains(string(out), "is not empty") {
		t.Errorf("second run: got %v and %q, want a refusal to mix two releases", err, out)
	}
}

func TestStageRejectsAnInvalidImage(t *testing.T) {
	for _, image := range []string{"ghcr.io/o/r:", ":v1.2.3", "ghcr.io/Owner/r:v1.2.3", "ghcr.io/o/r:v1.2.3+build"} {
		stage := filepath.Join(t.TempDir(), "stage")
		out, err := exec.CommandContext(t.Context(), "./stage", stage, image).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "not a valid image name") {
			t.Errorf("%s: got %v and %q, want a refusal", image, err, out)
		}
		if _, err := os.Stat(stage); err == nil {
			t.Errorf("%s: the directory was created", image)
		}
	}
}

// The linker silently ignores a variable that does not exist.
func TestLinkerVariablesExist(t *testing.T) {
	for _, variable := range submatches(t, `-X=([^=]+)=`, "../.goreleaser.yaml") {
		dir, name, _ := strings.Cut(strings.TrimPrefix(variable, "github.com/etcd-drill/etcd-drill/"), ".")
		if dir == "main" {
			dir = "cmd/etcd-drill"
		}
		sources, err := filepath.Glob(filepath.Join("..", dir, "*.go"))
		must(t, err)
		declared := false
		for _, source := range sources {
			declared = declared || strings.Contains(read(t, source), "\nvar "+name+" ")
		}
		if !declared {
			t.Errorf("%s is not declared", variable)
		}
	}
}

func TestReleasedImageMatchesDockerfile(t *testing.T) {
	base := strings.Join(strings.Fields(read(t, "with-base-image")), " ")
	for instruction, flag := range map[string]string{"ENV": "--env", "USER": "--user", "WORKDIR": "--workdir"} {
		for value := range strings.FieldsSeq(strings.Join(submatches(t, "^"+instruction+" (.*)", "../Dockerfile"), " ")) {
			if !strings.Contains(base, flag+" "+value+" ") {
				t.Errorf("with-base-image does not set %s %s", flag, value)
			}
		}
	}
}

func TestReleaseUsesModuleGoVersion(t *testing.T) {
	want := submatches(t, `^go (\d+\.\d+)`, "../go.mod")[0] + ".x"
	for _, workflow := range []string{"release.yml", "ci.yml", "nightly.yml"} {
		if got := submatches(t, `go-version: (\S+)`, "../.github/workflows/"+workflow)[0]; got != want {
			t.Errorf("%s builds with Go %s, want %s", workflow, got, want)
		}
	}
}

func TestEnvironmentFileShowsTheServiceDefaults(t *testing.T) {
	defaults := strings.Join(append(submatches(t, `^Environment=(.*)`, "../deploy/systemd/etcd-drill.service"),
		submatches(t, `^Environment=(.*)`, "../deploy/systemd/etcd-drill-backup.service")...), " ")
	defaults = " " + strings.ReplaceAll(defaults, `"`, "") + " "
	for _, setting := range submatches(t, `^#([A-Z_]+=.*)`, "../deploy/systemd/etcd-drill.env") {
		if !strings.Contains(defaults, " "+strings.ReplaceAll(setting, `"`, "")+" ") {
			t.Errorf("%s is not a default of the service, which sets%s", setting, defaults)
		}
	}
}

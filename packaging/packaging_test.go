// Package packaging_test tests the scripts and the configuration that build and install a release.
package packaging_test

import (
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

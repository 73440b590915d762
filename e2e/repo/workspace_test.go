package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// TestBuildsInsideAGoWorkspace runs the documented build commands in a checkout that has a go.work file, as etcd's does. The go command
// rejects any module below that file that the file does not list.
func TestBuildsInsideAGoWorkspace(t *testing.T) {
	goPage := regexp.MustCompile("(?s)```sh\n(.*?)```").FindStringSubmatch(readText(t, "docs/ginkgo.md"))
	if goPage == nil {
		t.Fatal("docs/ginkgo.md has no shell commands")
	}
	for name, script := range map[string]string{
		"bug-hunt.yml": makeSteps(t, "docs/examples/bug-hunt.yml"),
		"action.yml":   "etcd-drill/.github/action/install.sh build",
		"ginkgo.md":    "cd recovery\n" + goPage[1],
	} {
		t.Run(name, func(t *testing.T) {
			dir := workspaceCheckout(t)
			cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
			cmd.Dir = dir
			cmd.Env = append(os.Environ(), "GOWORK=", "GOPROXY=off", "MAKEFLAGS=", "GO=go", "RUNNER_TEMP="+t.TempDir(),
				"PATH="+filepath.Join(dir, "tools")+string(os.PathListSeparator)+os.Getenv("PATH"))
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%s\nfailed with %v:\n%s", script, err, out)
			}
		})
	}
}

// makeSteps returns the steps of a workflow that run make, as one script.
func makeSteps(t *testing.T, path string) string {
	t.Helper()
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	if err := yaml.Unmarshal([]byte(readText(t, path)), &workflow); err != nil {
		t.Fatal(err)
	}
	var script string
	for _, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if strings.Contains(step.Run, "make ") {
				script += "(" + step.Run + "\n)\n"
			}
		}
	}
	if !strings.Contains(script, "etcd-drill") {
		t.Fatalf("%s does not build etcd-drill with make", path)
	}
	return script
}

// workspaceCheckout creates a Go workspace that contains a stub of etcd-drill with the real build scripts, and the test directory of
// docs/ginkgo.md. Its tools/go resolves modules and packages, but does not compile them.
func workspaceCheckout(t *testing.T) string {
	t.Helper()
	goTool, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.work":                              "go 1.21\nuse .\n",
		"go.mod":                               "module example.test/etcd\ngo 1.21\n",
		"Makefile":                             "build:\n",
		"tools/go":                             "#!/bin/sh\nGOFLAGS='-n -buildvcs=false' exec '" + goTool + "' \"$@\"\n",
		"recovery/recovery_test.go":            "package recovery_test\n",
		"etcd-drill/go.mod":                    "module " + module + "\ngo 1.21\n",
		"etcd-drill/cmd/etcd-drill/main.go":    "package main\n\nfunc main() {}\n",
		"etcd-drill/build/etcd-drill":          "",
		"etcd-drill/Makefile":                  readText(t, "Makefile"),
		"etcd-drill/.github/action/install.sh": readText(t, ".github/action/install.sh"),
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := subprocess.WriteProgram(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

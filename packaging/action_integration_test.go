//go:build integration

package packaging_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// releaseServer serves the releases of the repository o/r. Each one has an archive whose binary contains the word "released".
func releaseServer(t *testing.T) *httptest.Server {
	t.Helper()
	mux := http.NewServeMux()
	serve := func(path string, content []byte) {
		mux.HandleFunc("/o/r/releases/download/"+path, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write(content) // curl reports a short response
		})
	}
	var sums []byte
	for _, name := range []string{"etcd-drill-linux-amd64", "etcd-drill-darwin-arm64"} {
		var archive bytes.Buffer
		compressed := gzip.NewWriter(&archive)
		files := tar.NewWriter(compressed)
		must(t, files.WriteHeader(&tar.Header{Name: name + "/etcd-drill", Mode: 0o755, Size: int64(len("released"))}))
		_, err := files.Write([]byte("released"))
		must(t, errors.Join(err, files.Close(), compressed.Close()))
		sums = fmt.Appendf(sums, "%x  %s.tar.gz\n", sha256.Sum256(archive.Bytes()), name)
		for _, tag := range []string{"v1.0.0", "v1.0.0-wrong-sum", "v1.0.0-no-sums"} {
			serve(tag+"/"+name+".tar.gz", archive.Bytes())
		}
	}
	serve("v1.0.0/SHA256SUMS", sums)
	serve("v1.0.0-wrong-sum/SHA256SUMS", fmt.Appendf(nil, "%x  etcd-drill-linux-amd64.tar.gz\n", sha256.Sum256(nil)))
	mux.HandleFunc("/o/r/releases/download/v1.0.0-forbidden/", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server
}

func TestActionDownloadsItsRelease(t *testing.T) {
	needs.Tool(t, "curl")
	server := releaseServer(t)
	for name, c := range map[string]struct {
		env     string
		goIs    string // the output of go version
		program string // the content of the installed binary
		outputs string // the names of the step's outputs
		problem string
	}{
		"release":           {env: "ACTION_REF=v1.0.0", program: "released"},
		"macOS":             {env: "ACTION_REF=v1.0.0 RUNNER_OS=macOS RUNNER_ARCH=ARM64", program: "released"},
		"no such platform":  {env: "ACTION_REF=v1.0.0 RUNNER_ARCH=ARM", goIs: "go1.27.5", outputs: "build sum"},
		"no such release":   {env: "ACTION_REF=v2.0.0", goIs: "go1.27.0", outputs: "build sum"},
		"branch":            {env: "ACTION_REF=main", goIs: "go1.30.2", outputs: "build sum"},
		"old Go":            {env: "ACTION_REF=main", goIs: "go1.26.9", outputs: "build sum setup-go previous-toolchain"},
		"checksum mismatch": {env: "ACTION_REF=v1.0.0-wrong-sum", problem: "does not match"},
		"no checksums":      {env: "ACTION_REF=v1.0.0-no-sums", problem: "has no SHA256SUMS"},
		"server error":      {env: "ACTION_REF=v1.0.0-forbidden", problem: "HTTP status 403"},
	} {
		t.Run(name, func(t *testing.T) {
			temp := t.TempDir()
			tools := t.TempDir()
			outputs := filepath.Join(tools, "outputs")
			must(t, os.WriteFile(outputs, nil, 0o600))
			must(t, subprocess.WriteProgram(filepath.Join(tools, "go"), []byte("#!/bin/sh\necho go version "+c.goIs+" linux/amd64\n"), 0o700))
			cmd := exec.CommandContext(t.Context(), "../.github/action/install.sh", "download")
			cmd.Env = append([]string{
				"PATH=" + tools + ":" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "RUNNER_OS=Linux", "RUNNER_ARCH=X64",
				"GITHUB_OUTPUT=" + outputs, "GITHUB_SERVER_URL=" + server.URL, "ACTION_REPOSITORY=o/r",
			}, strings.Fields(c.env)...)
			out, err := cmd.CombinedOutput()
			if (err != nil) != (c.problem != "") || !strings.Contains(string(out), c.problem) {
				t.Errorf("got %v and output %q, want problem %q", err, out, c.problem)
			}
			var names []string
			for line := range strings.Lines(read(t, outputs)) {
				name, _, _ := strings.Cut(line, "=")
				names = append(names, name)
			}
			if got := strings.Join(names, " "); got != c.outputs {
				t.Errorf("got outputs %q, want %q", got, c.outputs)
			}
			left, err := os.ReadDir(temp)
			must(t, err)
			if c.program == "" && len(left) > strings.Count(c.outputs, "setup-go") { // the job's PATH is kept for the build
				t.Errorf("left %v behind", left)
			} else if c.program != "" && read(t, filepath.Join(temp, "etcd-drill")) != c.program {
				t.Error("the installed binary is not the released one")
			}
		})
	}
}

// The runner's own Go shares its directory with a Python that the job has replaced.
func TestActionKeepsWhatTheJobsPathFinds(t *testing.T) {
	temp := t.TempDir()
	for _, tool := range []string{"setup-python/python", "system/python", "system/go", "setup-go/go"} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(temp, tool)), 0o700))
		must(t, subprocess.WriteProgram(filepath.Join(temp, tool), []byte("#!/bin/sh\necho "+tool+"\n"), 0o700))
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", `
PATH=$RUNNER_TEMP/setup-python:$RUNNER_TEMP/system:$PATH
../.github/action/install.sh download >&2
PATH=$RUNNER_TEMP/setup-go:$PATH
../.github/action/install.sh build >&2
while read -r dir; do PATH=$dir:$PATH; done <"$GITHUB_PATH"
python; go`)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "RUNNER_OS=Linux", "RUNNER_ARCH=X64",
		"GITHUB_OUTPUT=" + temp + "/outputs", "GITHUB_PATH=" + temp + "/path", "GITHUB_ENV=" + temp + "/env",
	}
	if out, err := cmd.Output(); err != nil || string(out) != "setup-python/python\nsystem/go\n" {
		t.Errorf("got %q, %v, want the tools that the job had before", out, err)
	}
}

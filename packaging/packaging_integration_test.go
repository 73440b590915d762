//go:build integration

package packaging_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestStageTaggedRelease(t *testing.T) {
	const image = "registry.example/o/r:v1.2.3"
	program := filepath.Join(t.TempDir(), "etcd-drill") // cmd/etcd-drill tests the real completions and man pages
	must(t, subprocess.WriteProgram(program, []byte("#!/bin/sh\nif [ $1 = __man ]; then echo >\"$2/etcd-drill.1\"; fi\n"), 0o700))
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

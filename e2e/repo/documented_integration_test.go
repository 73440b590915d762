//go:build integration

package repo_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// lastRelease is the commit whose manual users have followed.
const lastRelease = "b3a4b54e"

// TestLastReleasesProgramsCompile compiles the Go programs in the last release's manual, and the other names that it has promised, against
// the working tree. It uses a separate module, so that internal packages are out of reach.
func TestLastReleasesProgramsCompile(t *testing.T) {
	if exec.Command("git", "cat-file", "-e", lastRelease+"^{commit}").Run() != nil {
		needs.Missing(t, "the whole Git history (actions/checkout: fetch-depth: 0)")
	}
	g := NewWithT(t)
	root, err := os.Getwd()
	g.Expect(err).NotTo(HaveOccurred())
	dir := t.TempDir()
	run := func(in, name string, args ...string) string {
		t.Helper()
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = in
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		g.Expect(err).NotTo(HaveOccurred(), "%s %s: %s", name, args[0], &stderr)
		return string(out)
	}
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name)
		g.Expect(os.MkdirAll(filepath.Dir(path), 0o700)).To(Succeed())
		g.Expect(os.WriteFile(path, []byte(text), 0o600)).To(Succeed())
	}

	archive := filepath.Join(t.TempDir(), "release.tar")
	run(root, "git", "archive", "--output", archive, lastRelease,
		"docs/examples/*.go", "e2e/consumer/*.go", "*/example_test.go", "scenarios/00_lost_majority_test.go")
	run(dir, "tar", "-xf", archive)
	g.Expect(os.CopyFS(dir, os.DirFS(filepath.Join(dir, "e2e/consumer")))).To(Succeed()) // it is the root of its module
	g.Expect(os.RemoveAll(filepath.Join(dir, "e2e"))).To(Succeed())
	for _, page := range []string{"ginkgo", "application"} {
		programs := captures("(?s)```go\n(package .*?)```", run(root, "git", "show", lastRelease+":docs/"+page+".md"))
		g.Expect(programs).NotTo(BeEmpty(), page)
		for i, program := range programs {
			write(fmt.Sprint(page, i, "/page_test.go"), program)
		}
	}
	write("promised/promised.go", readText(t, "api/testdata/promised.go"))
	write("go.mod", "module example.com/consumer\n")
	t.Setenv("GOWORK", filepath.Join(dir, "go.work")) // unlike a replacement, a workspace lets Go reuse the compiled packages
	run(dir, "go", "work", "init", ".", root, filepath.Join(root, "fixture"))
	run(dir, "go", "mod", "edit", "-go", captures(`(?m)^go (\S+)`, readText(t, "go.mod"))[0])

	run(dir, "go", "list", "-test", "-export", "./...") // compiles, but does not link
}

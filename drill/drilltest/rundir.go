package drilltest

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/filetree"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// runDir is the run directory of a test's drill.
type runDir struct {
	path string
	temp string // the temporary directory that contains it; empty if the run is an artifact
}

// newRunDir returns the directory for a run, which the drill then creates.
//
// Without the -artifacts flag, the ArtifactDir of package testing is removed even if the test fails, and Ginkgo's is never removed. Ginkgo
// also ignores the flag. Any other implementation of testing.TB decides for itself.
func newRunDir(t testing.TB, runID string) (runDir, error) {
	_, isPlain := t.(*testing.T)
	isGinkgo := ginkgoOf(t) != nil
	wantsArtifacts := flagValue("test.artifacts") == "true"
	switch {
	case (isPlain || isGinkgo) && !wantsArtifacts:
		temp, err := os.MkdirTemp("", "etcd-drill-test-")
		return runDir{path: filepath.Join(temp, runID), temp: temp}, err
	case isGinkgo:
		outputDir := cmp.Or(flagValue("test.outputdir"), testDir)
		path, err := filepath.Abs(filepath.Join(outputDir, "_artifacts", fileNameOf(t.Name()), runID))
		return runDir{path: path}, err
	}
	return runDir{path: filepath.Join(t.ArtifactDir(), runID)}, nil
}

// flagValue returns the value of one of the test binary's flags, or "" if it has no such flag.
func flagValue(name string) string {
	if found := flag.Lookup(name); found != nil {
		return found.Value.String()
	}
	return ""
}

// fileNameOf returns the beginning of a spec's name, without the characters that need quoting in a shell.
func fileNameOf(specName string) string {
	const maxBytes = 100
	name := regexp.MustCompile(`[^A-Za-z0-9]+`).ReplaceAllString(specName, "-")
	return strings.Trim(name[:min(len(name), maxBytes)], "-")
}

// reportLine returns the last line of a failure.
func (d runDir) reportLine() string {
	return "Report: " + shell.Escape(filepath.Join(d.path, "report.html"))
}

func (d runDir) exists() bool {
	_, err := os.Stat(d.path)
	return err == nil
}

// close removes a temporary directory, unless it has the evidence of a failure.
func (d runDir) close(failed bool) error {
	if failed && d.exists() {
		return nil
	}
	return filetree.RemoveAll(d.temp)
}

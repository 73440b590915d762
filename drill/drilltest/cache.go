package drilltest

import (
	"os"
	"path/filepath"
	"strings"
)

// preventCaching keeps go test from reusing the test's result, which depends on binaries and images that the go command does not track.
// dir is the absolute path of a directory in the test's module.
//
// The go command reruns a test if a file that the test has examined has changed, but it considers only paths that start with the module's
// directory (cmd/go/internal/test, computeTestInputsID). preventCaching therefore examines the test binary, which is deleted after each
// run, through such a path.
func preventCaching(dir string) {
	binary, binaryErr := os.Executable()
	resolved, dirErr := filepath.EvalSymlinks(dir)
	if binaryErr == nil && dirErr == nil {
		toRoot := strings.Repeat("/..", strings.Count(resolved, "/"))
		_, _ = os.Stat(dir + toRoot + binary) // only the access matters
	}
}

// Package needs ends a test if the machine lacks something that the test needs. On a contributor's machine, the test is skipped. If the
// variable CI is set, it fails, because a CI job must not pass with tests that did not run. Only tests import this package.
package needs

import (
	"os"
	"os/exec"
)

// inCI is read before TestMain, which may remove the variable from the environment of the commands under test.
var inCI = os.Getenv("CI") != "" //nolint:gochecknoglobals // never changes

// T is the part of testing.TB and of GinkgoT() that this package uses.
type T interface {
	Helper()
	Skip(args ...any)
	Fatal(args ...any)
}

// Missing ends the test because the machine lacks what, such as "a container engine".
func Missing(t T, what string) {
	t.Helper()
	if inCI {
		t.Fatal("This test needs " + what + ". It is not skipped, because CI is set.")
	}
	t.Skip("needs " + what)
}

// Tool returns the path of a command, or ends the test if the command is not in PATH.
func Tool(t T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, name)
	}
	return path
}

// Root ends the test unless it runs as root.
func Root(t T) {
	t.Helper()
	if os.Geteuid() != 0 {
		Missing(t, "root")
	}
}

//go:build integration && soak

package release

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestEveryReleaseIsKnown compares the tested releases with those on the Go module proxy.
func TestEveryReleaseIsKnown(t *testing.T) {
	listed, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-versions", "go.etcd.io/etcd/server/v3").Output()
	if err != nil {
		t.Fatalf("list releases of etcd: %v", err)
	}
	nightly, err := os.ReadFile("../../.github/workflows/nightly.yml")
	if err != nil {
		t.Fatal(err)
	}
	releases := strings.Fields(string(listed))[1:] // the first field is the module path
	for _, change := range requiredUpdates(releases, newest(), string(nightly)) {
		t.Error(change)
	}
}

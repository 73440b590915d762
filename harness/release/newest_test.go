package release

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/mod/semver"
)

// TestEveryReleaseIsKnown compares the tested releases with those on the Go module proxy. It runs only on request, because a new etcd
// release should not fail unrelated changes.
func TestEveryReleaseIsKnown(t *testing.T) {
	if os.Getenv("ETCD_DRILL_RELEASES") == "" {
		t.Skip("run \"make releases\" to check for new etcd releases")
	}
	listed, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-versions", "go.etcd.io/etcd/server/v3").Output()
	if err != nil {
		t.Fatalf("list releases of etcd: %v", err)
	}
	nightly, err := os.ReadFile("../../.github/workflows/nightly.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range requiredUpdates(strings.Fields(string(listed))[1:], newest(), string(nightly)) {
		t.Error(text)
	}
}

// requiredUpdates describes the change that is needed for each minor version whose newest release is not tested yet. Prereleases belong in
// the nightly workflow.
func requiredUpdates(releases, known []string, nightly string) (changes []string) {
	newest := map[string]string{}
	for _, version := range releases {
		if minor := semver.MajorMinor(version); semver.Compare(version, newest[minor]) > 0 {
			newest[minor] = version
		}
	}
	oldest := "v" + known[len(known)-1]
	for _, version := range releases {
		switch {
		case newest[semver.MajorMinor(version)] != version, semver.Compare(version, oldest) < 0:
		case semver.Prerelease(version) != "":
			if !strings.Contains(nightly, version[1:]) {
				changes = append(changes, "new etcd release "+version[1:]+": test it in .github/workflows/nightly.yml")
			}
		case Full(semver.MajorMinor(version)[1:]) != version[1:]:
			changes = append(changes, "new etcd release "+version[1:]+": add it to newest() in harness/release/choice.go")
		}
	}
	return changes
}

func TestRequiredUpdates(t *testing.T) {
	known := newest()
	nightly := "etcd: 3.99.0-alpha.0"
	releases := []string{"v3.4.0", "v" + known[2], "v" + known[1], "v3.6.1", "v" + Default, "v3.99.0-alpha.0"}
	if changes := requiredUpdates(releases, known, nightly); len(changes) > 0 {
		t.Errorf("got %q, want no updates", changes)
	}
	changes := requiredUpdates(append(releases, "v3.6.999", "v3.99.0-beta.0"), known, nightly)
	if len(changes) != 2 || !strings.Contains(changes[0], "3.6.999: add") || !strings.Contains(changes[1], "3.99.0-beta.0: test") {
		t.Errorf("got %q, want one update for each of the two new releases", changes)
	}
}

package release

import (
	"strings"
	"testing"

	"golang.org/x/mod/semver"
)

// requiredUpdates describes the change that is needed for each minor version whose newest release is not tested yet. Prereleases belong in
// the nightly workflow. releases holds module versions such as "v3.6.1", known is the result of newest, and nightly is the workflow's text.
func requiredUpdates(releases, known []string, nightly string) (changes []string) {
	newestByMinor := map[string]string{}
	for _, tag := range releases {
		if minor := semver.MajorMinor(tag); semver.Compare(tag, newestByMinor[minor]) > 0 {
			newestByMinor[minor] = tag
		}
	}
	oldestKnown := "v" + known[len(known)-1]
	for _, tag := range releases {
		minor := semver.MajorMinor(tag)
		if newestByMinor[minor] != tag || semver.Compare(tag, oldestKnown) < 0 {
			continue // superseded or no longer supported
		}
		version := strings.TrimPrefix(tag, "v")
		switch {
		case semver.Prerelease(tag) != "":
			if !strings.Contains(nightly, version) {
				changes = append(changes, "new etcd release "+version+": test it in .github/workflows/nightly.yml")
			}
		case Full(strings.TrimPrefix(minor, "v")) != version:
			changes = append(changes, "new etcd release "+version+": add it to newest() in harness/release/choice.go")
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

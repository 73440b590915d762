package verify

import (
	"fmt"
	"slices"
)

// backports lists the first release with a change, for each minor version of etcd that was first published without it.
type backports []string

// firstWith returns the release of the version's minor version that introduced the change. lacks is false if the version already has the
// change, or if it is not a complete version such as "3.4.23".
func (b backports) firstWith(version string) (release string, lacks bool) {
	minor, patch, ok := parseRelease(version)
	i := slices.IndexFunc(b, func(first string) bool {
		firstMinor, firstPatch, _ := parseRelease(first)
		return ok && minor == firstMinor && patch < firstPatch
	})
	if i < 0 {
		return "", false
	}
	return b[i], true
}

func parseRelease(version string) (minor, patch int, ok bool) {
	_, err := fmt.Sscanf(version, "3.%d.%d", &minor, &patch)
	return minor, patch, err == nil
}

// compareReleases orders two etcd versions. An unknown version precedes all others.
func compareReleases(a, b string) int {
	numbers := func(version string) []int {
		minor, patch, _ := parseRelease(version)
		return []int{minor, patch}
	}
	return slices.Compare(numbers(a), numbers(b))
}

// LacksBump reports whether the restore command of an etcd version has no --bump-revision flag (etcd issue 16028). It returns false if
// the version is unknown.
func LacksBump(version string) bool {
	_, lacks := backports{"3.4.27", "3.5.10"}.firstWith(version)
	return lacks
}

// RefusesAddWhileDown reports whether strict-reconfig-check makes an etcd version reject every new member while a member is down (etcd
// issue 21640, mayAddMember in server/etcdserver/server.go). It returns false if the version is unknown.
func RefusesAddWhileDown(version string) bool {
	minor, _, isKnown := parseRelease(version)
	_, lacks := backports{"3.5.30", "3.6.11"}.firstWith(version)
	return lacks || isKnown && minor < 5
}

// RefusesCompactedHash reports whether an etcd version rejects a HashKV request for the revision at which it was compacted (etcd pull
// requests 16047 and 16048). It returns false if the version is unknown.
func RefusesCompactedHash(version string) bool {
	_, lacks := backports{"3.4.27", "3.5.10"}.firstWith(version)
	return lacks
}

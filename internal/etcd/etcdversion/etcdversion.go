// Package etcdversion says which releases of etcd have a behavior. Each behavior has one predicate, so that no other package compares a
// version with a fixed release.
//
// A version has no leading "v". It is a release such as "3.6.16", a minor version such as "3.6", or a cluster version such as "3.6.0",
// which does not show the patch release. A predicate is false for an unknown version, unless its comment says otherwise.
package etcdversion

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"
)

// Tested is the release that etcd-drill embeds and is tested with. A user's module can raise the embedded one.
const Tested = "3.7.5"

// IsKnown reports whether a version can be compared.
func IsKnown(version string) bool { return semver.IsValid("v" + version) }

// IsBefore reports whether a version is known and precedes another one. A minor version includes its prereleases.
func IsBefore(version, first string) bool { return IsKnown(version) && compare(version, first) < 0 }

// IsAtLeast reports whether a version is known and does not precede another one. A minor version includes its prereleases.
func IsAtLeast(version, first string) bool { return IsKnown(version) && compare(version, first) >= 0 }

func isOf(version, minor string) bool { return IsKnown(version) && compare(version, minor) == 0 }

func compare(version, other string) int {
	if strings.Count(other, ".") == 1 {
		return semver.Compare(semver.MajorMinor("v"+version), "v"+other)
	}
	return semver.Compare("v"+version, "v"+other)
}

// OfMinor returns the minor version with the given second number, such as "3.6".
func OfMinor(minor int) string { return fmt.Sprint("3.", minor) }

// Backports lists the first release with a change, for each minor version of etcd that was first published without it.
type Backports []string

// FirstWith returns the release of the version's minor version that introduced the change. lacks is false if the version already has the
// change, or if it is not a complete version such as "3.4.23".
func (b Backports) FirstWith(version string) (release string, lacks bool) {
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

func (b Backports) isMissingFrom(version string) bool {
	_, lacks := b.FirstWith(version)
	return lacks
}

func parseRelease(version string) (minor, patch int, ok bool) {
	_, err := fmt.Sscanf(version, "3.%d.%d", &minor, &patch)
	return minor, patch, err == nil
}

// CompareReleases orders two complete versions. A prerelease counts as its release, and an unknown version precedes all others.
func CompareReleases(a, b string) int {
	numbers := func(version string) []int {
		minor, patch, _ := parseRelease(version)
		return []int{minor, patch}
	}
	return slices.Compare(numbers(a), numbers(b))
}

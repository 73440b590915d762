// Package toolversion determines the version of etcd-drill for its reports.
package toolversion

import (
	"regexp"
	"runtime"
	"runtime/debug"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// OfCommand returns the version of the etcd-drill command.
func OfCommand() string {
	var version string
	if info, ok := debug.ReadBuildInfo(); ok {
		version = info.Main.Version
	}
	return describe(version)
}

// OfLibrary returns the version of this module in a user's program. A test binary's build information does not list its dependencies, but
// the path of a source file has its module's version.
func OfLibrary() string {
	_, file, _, _ := runtime.Caller(0)
	return ofSource(file)
}

func ofSource(file string) string {
	var version string
	if match := regexp.MustCompile(`/etcd-drill@(v[^/]+)/internal/`).FindStringSubmatch(file); match != nil {
		version = match[1]
	}
	return describe(version)
}

// describe returns the tag of a release, the commit of any other version, or "devel" for a checkout without either.
func describe(version string) string {
	switch {
	case !semver.IsValid(version) || version == "v0.0.0" || module.IsZeroPseudoVersion(version):
		return "devel"
	case !module.IsPseudoVersion(version):
		return version
	}
	revision, _ := module.PseudoVersionRev(version) // cannot fail for a pseudo-version
	return revision + semver.Build(version)
}

package kube

import (
	"cmp"
	"runtime/debug"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// releasedImage is the image that was published together with this binary. The linker sets it in a release build; see .goreleaser.yaml.
var releasedImage string //nolint:gochecknoglobals // only the linker writes to it

// defaultImage returns the released image if this binary is a release, and DefaultImage otherwise.
func defaultImage() string {
	info, _ := debug.ReadBuildInfo() // nil if there is none
	return cmp.Or(releasedImage, installedImage(info), DefaultImage)
}

// installedImage returns the released image if the binary was built by "go install PACKAGE@TAG", and "" otherwise. A build in a checkout
// of a tag has the same version but no module checksum. It uses the image from "make image", like any other build in a checkout.
func installedImage(info *debug.BuildInfo) string {
	if info == nil || info.Main.Path != "github.com/etcd-drill/etcd-drill" || info.Main.Sum == "" {
		return ""
	}
	if version := info.Main.Version; semver.IsValid(version) && !module.IsPseudoVersion(version) {
		return "ghcr.io/etcd-drill/etcd-drill:" + version
	}
	return ""
}

// Package builtin serves etcd-drill itself, and no test needs it. It embeds the scenario files of "rehearse --scenario builtin" (see
// docs/builtin-suite.md), of builtin/upgrade (see docs/upgrade-recovery.md) and of builtin/recovery (see docs/own-recovery.md).
package builtin

import (
	"embed"
	"io/fs"
)

//go:embed *.yaml
var files embed.FS

// Files returns a directory that contains only the scenario files.
func Files() fs.FS { return files }

//go:embed upgrade/*.yaml
var upgradeFiles embed.FS

// UpgradeFiles returns a directory that contains only the scenario files for upgrades. Each is written for two builds.
func UpgradeFiles() fs.FS {
	dir, _ := fs.Sub(upgradeFiles, "upgrade") // it fails only for an invalid name
	return dir
}

//go:embed recovery/*.yaml
var recoveryFiles embed.FS

// RecoveryFiles returns a directory that contains only the scenario files for the user's backup and restore code (docs/own-recovery.md).
func RecoveryFiles() fs.FS {
	dir, _ := fs.Sub(recoveryFiles, "recovery") // it fails only for an invalid name
	return dir
}

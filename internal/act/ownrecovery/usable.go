package ownrecovery

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// This file checks that etcd could open the restored files where they are. The member gets a copy, which would hide that.

// checkModes checks that the files' owner has the permissions that etcd needs: it creates files in each of its directories, and opens the
// database and the WAL for writing (server/etcdserver/bootstrap.go). It looks at the modes, so that the result is the same for root.
func (d Directory) checkModes(code string) error {
	snap := filepath.Join(d.DataDir, filepath.Dir(databasePath))
	for _, need := range []struct {
		paths []string
		mode  fs.FileMode
	}{
		{paths: []string{d.DataDir, filepath.Dir(snap), snap, d.walDir()}, mode: 0o700},
		{paths: append(glob.In(d.walDir(), "*.wal"), filepath.Join(d.DataDir, databasePath)), mode: 0o600},
		{paths: glob.In(snap, "*.snap"), mode: 0o400},
	} {
		for _, path := range need.paths {
			info, err := os.Stat(path) // a missing file is reported later
			if err != nil || info.Mode()&need.mode == need.mode {
				continue
			}
			name, _ := filepath.Rel(filepath.Dir(d.DataDir), path) // both are in the member's staging directory
			text := fmt.Sprintf("%s restored files for %s that etcd cannot use unless it runs as root: %q has the mode %04o",
				code, d.Name, name, info.Mode().Perm())
			return verify.OwnCodeFailure(verify.NotRestored, text, "Give directories the mode 0700 and files the mode 0600, as etcdutl does.")
		}
	}
	return nil
}

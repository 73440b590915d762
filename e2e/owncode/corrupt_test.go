//go:build e2e

package owncode_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

// A truncated snapshot would crash this test's binary.
func TestFunctionThatSkipsTheHashCheckGetsNoTruncatedSnapshot(t *testing.T) {
	for name, isOwnBackup := range map[string]bool{"etcdctl's backup": false, "the user's backup": true} {
		t.Run(name, func(t *testing.T) {
			etcd := drilltest.Start(failing{t}, smallSpec(t, 1))
			if isOwnBackup {
				etcd.UseBackup(save)
			}
			etcd.UseRestore(func(_ context.Context, r request) error {
				if isOwnBackup {
					r.Backup = snapshotIn(r.Backup)
				}
				unchecked := filepath.Join(t.TempDir(), "db") // restoreFile skips the hash check for this name
				must(0, os.Symlink(r.Backup, unchecked))
				return restoreFile(unchecked, r)
			})
			etcd.StartWorkload()
			message := failureOf(func() { etcd.RestoreCorrupt(etcd.Backup()) })
			NewWithT(t).Expect(message).To(MatchRegexp(`accepted a backup with a wrong\s+checksum`))
		})
	}
}

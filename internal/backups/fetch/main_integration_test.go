//go:build integration

package fetch

import (
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// sourceAndContents checks a backup and extracts its contents, using recoverytest.DigestKey.
func sourceAndContents(t *testing.T, path string, kind recovery.Kind) (recovery.Source, recovery.Contents) {
	t.Helper()
	ctx := recoverytest.Context(t)
	worker := offlinetest.Worker(t)
	dir := t.TempDir()
	source, err := offline.Check(ctx, worker, kind, path)
	recoverytest.Check(t, err)
	contents, err := offline.Extract(ctx, worker, source, offline.Extraction{
		DigestKey: recoverytest.DigestKey(),
		History:   filepath.Join(dir, "h"),
		Keyspace:  filepath.Join(dir, "k"),
		Leases:    filepath.Join(dir, "l"),
		State:     filepath.Join(dir, "s"),
	})
	recoverytest.Check(t, err)
	return source, contents
}

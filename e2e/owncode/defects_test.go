//go:build e2e

package owncode_test

import (
	"context"
	"os"
	"path/filepath"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func restoreUnchecked(_ context.Context, r request) error {
	unchecked := filepath.Join(must(os.MkdirTemp(filepath.Dir(r.DataDir), "")), "db") // restoreFile skips the hash check for this name
	must(0, os.Symlink(snapshotIn(r.Backup), unchecked))
	return restoreFile(unchecked, r)
}

// restoreWithUnflushedWrite leaves the directory as a crash of its temporary member would.
func restoreWithUnflushedWrite(ctx context.Context, r request) (err error) {
	final := r.DataDir
	r.DataDir += ".temporary"
	must(0, restore(ctx, r))
	restored := must(os.ReadFile(filepath.Join(r.DataDir, "member/snap/db")))
	withMember(r.DataDir, clientv3.Config{}, func(client *clientv3.Client) {
		must(client.Put(ctx, "restored", "yes"))
		err = os.CopyFS(final, os.DirFS(r.DataDir))
	})
	must(0, err)
	return os.WriteFile(filepath.Join(final, "member/snap/db"), restored, 0o600)
}

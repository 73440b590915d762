//go:build e2e

package owncode_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"testing"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
)

func TestReadOnlyBackupIsNotWrittenTo(t *testing.T) {
	t.Parallel()
	etcd := drilltest.Start(t, smallSpec(t, 1))
	var store string
	var saved fs.FileInfo
	etcd.UseBackup(func(ctx context.Context, member clientv3.Config, dir string) error {
		err := errors.Join(save(ctx, member, dir), os.Chmod(snapshotIn(dir), 0o400), os.Chmod(dir, 0o500))
		store = dir
		saved = must(os.Stat(dir))
		return err
	})
	etcd.StartWorkload()
	etcd.Restore(etcd.Backup())

	g := NewWithT(t)
	g.Expect(must(os.Stat(store)).ModTime()).To(Equal(saved.ModTime()), "root can write to the directory in any case")
	etcd.Finish()
}

//go:build e2e

package owncode_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

const (
	overOldData  = "backup: a; kill: all; restore: {name: a, data: kept}"
	intoOldStore = "writes: pause; backup: a; backup: {name: b, store: kept}; restore: b"
)

// deleteAndRestore fails on a volume's root, which lost+found keeps from being empty.
func deleteAndRestore(ctx context.Context, r request) error {
	return errors.Join(os.RemoveAll(filepath.Join(r.DataDir, "member")), restore(ctx, r))
}

// restoreAndThen returns a function that restores next to the data directory, and then runs a command on both directories.
func restoreAndThen(command string) func(context.Context, request) error {
	return func(ctx context.Context, r request) error {
		dir := r.DataDir
		r.DataDir += ".new"
		if err := restore(ctx, r); err != nil {
			return err
		}
		return exec.CommandContext(ctx, "sh", "-ec", `new=$0 dir=$1; mkdir -p "$dir"; `+command, r.DataDir, dir).Run()
	}
}

// deleteBackupAndFail works only in an empty store.
func deleteBackupAndFail(ctx context.Context, member clientv3.Config, dir string) error {
	if os.Remove(snapshotIn(dir)) == nil {
		return errors.New("no backup is left to rotate")
	}
	return save(ctx, member, dir)
}

func TestCodeThatHarmsAUsedDirectoryFails(t *testing.T) {
	for name, m := range map[string]mistake{
		"deletes the data":   {restore: deleteAndRestore, steps: overOldData, cause: `removed or changed "data/member/snap/db"`},
		"deletes the backup": {save: deleteBackupAndFail, steps: intoOldStore, cause: `removed or changed "etcd.db"`},
		"copies over the data": {
			restore: restoreAndThen(`cp -R "$new/member" "$dir"`), steps: overOldData, cause: `corrupt at offset 0 of 0+1-[0-9a-f]+\.wal`,
		},
	} {
		m.kind = verdict.UsedDirectory
		t.Run(name, m.test)
	}
}

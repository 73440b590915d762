//go:build integration

package fetch

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/blob"
)

func TestSaveLeavesNothingBehindWhenItFails(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	dir := t.TempDir()
	path := filepath.Join(dir, "snapshot")
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	if err := Save(canceled, server.Client, path); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
	recoverytest.AssertEmpty(t, dir)
	server.Stop()
	unreachable, err := harness.Dial("http://"+recoverytest.FreeAddress(t), harness.Access{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unreachable.Close() }()
	soon, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := Save(soon, unreachable, path); err == nil {
		t.Error("got no error for an unreachable endpoint")
	}
	recoverytest.AssertEmpty(t, dir)
	unreachable.SetEndpoints("http://127.0.0.1:1", "http://127.0.0.1:2")
	if err := Save(ctx, unreachable, path); err == nil || !strings.Contains(err.Error(), "2 endpoints") {
		t.Errorf("got %v, want an error about 2 endpoints", err)
	}
	if err := os.WriteFile(path, []byte("precious"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Save(ctx, server.Client, path); !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v, want fs.ErrExist", err)
	}
}

func TestSaveAndCopyAreComplete(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, 60)
	saved := filepath.Join(t.TempDir(), "saved snapshot.db")
	copied := filepath.Join(t.TempDir(), "copy.db")
	var progress int64
	if err := Save(ctx, server.Client, saved, WithProgress(func(n int64) { progress = n })); err != nil {
		t.Fatal(err)
	}
	if size := int64(len(recoverytest.ReadAll(t, saved))); size != progress || size == 0 {
		t.Errorf("got %d bytes saved and %d reported as progress, want them equal and non-zero", size, progress)
	}
	server.Stop()
	if err := Copy(ctx, localDisk{Dir: server.Dir}, copied); err != nil {
		t.Fatal(err)
	}
	if recoverytest.DigestOf(t, copied) != recoverytest.DigestOf(t, filepath.Join(server.Dir, blob.DBFile)) {
		t.Error("the copy differs from the member's database")
	}
}

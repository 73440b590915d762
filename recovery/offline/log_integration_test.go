//go:build integration

package offline

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckCountsWritesOnlyInWAL(t *testing.T) {
	ctx := recoverytest.Context(t)
	worker := testWorker(t, "serve")
	layout := recoverytest.Layout(t, 1)
	server := recoverytest.Start(t, t.TempDir(), layout.Seats[0], layout.InitialCluster(), func(c *embed.Config) {
		c.BackendBatchInterval = time.Hour // the database file changes only when a snapshot is saved
	})
	server.AwaitReady(t, ctx)
	if _, err := server.Client.Put(ctx, "flushed", ""); err != nil {
		t.Fatal(err)
	}
	recoverytest.SaveSnapshot(t, ctx, server.Client, filepath.Join(t.TempDir(), "saved"))
	_, putErr := server.Client.Put(ctx, "logged", "")
	_, txnErr := server.Client.Txn(ctx).Then(clientv3.OpPut("also logged", "")).Commit()
	_, deleteErr := server.Client.Delete(ctx, "flushed")
	_, grantErr := server.Client.Grant(ctx, 60)
	crashed := t.TempDir()
	for _, err := range []error{putErr, txnErr, deleteErr, grantErr, os.CopyFS(crashed, os.DirFS(server.Dir))} {
		if err != nil {
			t.Fatal(err)
		}
	}
	server.Stop()
	separateWAL := t.TempDir() // as with etcd --wal-dir
	if err := errors.Join(os.CopyFS(separateWAL, os.DirFS(crashed)), os.RemoveAll(filepath.Join(separateWAL, "member/wal"))); err != nil {
		t.Fatal(err)
	}
	corruptWAL := t.TempDir()
	if err := errors.Join(os.CopyFS(corruptWAL, os.DirFS(separateWAL)), os.Mkdir(filepath.Join(corruptWAL, "member/wal"), 0o700),
		os.WriteFile(filepath.Join(corruptWAL, "member/wal/0000000000000000-0000000000000000.wal"), []byte("not a WAL at all"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	// etcd's own reader takes the zeros for the end of the WAL.
	zeroedWAL := t.TempDir()
	walFile := filepath.Join(zeroedWAL, "member/wal/0000000000000000-0000000000000000.wal")
	copyErr := os.CopyFS(zeroedWAL, os.DirFS(crashed))
	content, readErr := os.ReadFile(walFile)
	clear(content[bytes.Index(content, []byte("flushed")):bytes.Index(content, []byte("also logged"))])
	if err := errors.Join(copyErr, readErr, os.WriteFile(walFile, content, 0o600)); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]string{
		zeroedWAL:   "WAL cannot be read at offset",
		crashed:     "a restore would lose 3 writes",
		server.Dir:  "",
		separateWAL: "has no WAL",
		corruptWAL:  "WAL cannot be read",
	} {
		source, err := Check(ctx, worker, recovery.DBCopy, filepath.Join(dir, "member/snap/db"))
		if err != nil {
			t.Fatal(err)
		}
		if isCorrupt := dir == zeroedWAL || dir == corruptWAL; len(source.Corruption) > 0 != isCorrupt {
			t.Errorf("with the warning %q: got the corruption %q", want, source.Corruption)
		}
		warnings := strings.Join(source.Warnings, "\n")
		if !strings.Contains(warnings, want) || strings.Contains(warnings, "WAL") != (want != "") {
			t.Errorf("got %q, want %q", warnings, want)
		}
	}
}

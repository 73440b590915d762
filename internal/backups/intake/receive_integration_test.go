//go:build integration

package intake

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/backups/offlinetest"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/etcdfile/blob"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestReceiveDataDirectory(t *testing.T) {
	ctx := recoverytest.Context(t)
	server, _ := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, 50)
	worker := offlinetest.Worker(t)
	if _, err := Receive(ctx, Offer{Path: server.Dir, Dir: t.TempDir()}); !errors.Is(err, recovery.ErrInUse) {
		t.Errorf("running member: got %v, want ErrInUse", err)
	}
	revision := recoverytest.ReadView(t, ctx, server.Client).Revision
	server.Stop()
	db, err := os.ReadFile(filepath.Join(server.Dir, blob.DBFile))
	if err != nil {
		t.Fatal(err)
	}
	var files []packedFile
	for _, pattern := range []string{"member/snap/*", "member/wal/*.wal"} {
		paths, err := filepath.Glob(filepath.Join(server.Dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			inside, err := filepath.Rel(server.Dir, path)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, packedFile{name: "./var/lib/etcd/" + inside, data: recoverytest.ReadAll(t, path)})
		}
	}
	archive := zstded(t, tarred(t, files...))
	for name, in := range map[string]Offer{
		"directory": {Path: server.Dir},
		"archive":   {Path: "-", Stream: bytes.NewReader(archive)},
	} {
		t.Run(name, func(t *testing.T) {
			in.Dir = t.TempDir()
			received, err := Receive(ctx, in)
			if err != nil {
				t.Fatal(err)
			}
			if received.Form != FormDirectory || received.Kind != recovery.DBCopy {
				t.Errorf("got %+v, want a database copy from a data directory", received)
			}
			source, err := received.Check(ctx, worker)
			if err != nil || source.RestorePoint != revision || !bytes.Equal(recoverytest.ReadAll(t, received.Path), db) {
				t.Errorf("got %+v, %v; want revision %d", source, err, revision)
			}
		})
	}
}

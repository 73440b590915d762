//go:build integration

package offline

import (
	"context"
	"flag"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

var updateFixtures = flag.Bool("update-fixtures", false, "record the fixtures again with a live etcd")

// backupPair contains a snapshot and a database copy of the same history, and the server's view of that history.
type backupPair struct {
	Snapshot string
	DB       string
	Member   identity.MemberID
	Live     recoverytest.View
}

// makeBackups fills a single-member cluster with about the given number of keys and takes both kinds of backup.
func makeBackups(t *testing.T, ctx context.Context, keys int) backupPair {
	t.Helper()
	server, layout := recoverytest.StartSingle(t, ctx)
	recoverytest.Fill(t, ctx, server.Client, keys)
	dir := t.TempDir()
	b := backupPair{
		Snapshot: filepath.Join(dir, "saved snapshot.db"), DB: filepath.Join(dir, "copy.db"),
		Member: layout.MemberID(layout.Seats[0]),
	}
	recoverytest.SaveSnapshot(t, ctx, server.Client, b.Snapshot)
	b.Live = recoverytest.ReadView(t, ctx, server.Client)
	server.Stop()
	recoverytest.PutFile(t, filepath.Join(server.Dir, "member", "snap", "db"), b.DB)
	return b
}

// storedBackups returns a copy of a stored result of makeBackups, whose pages are the same in every run. Its view has only the revision
// and the keyspace.
func storedBackups(t *testing.T) backupPair {
	t.Helper()
	const snapshot, database = "saved snapshot.db", "copy.db"
	dir := etcdtest.Fixture(t, "backups", *updateFixtures, func(dir string) {
		b := makeBackups(t, recoverytest.Context(t), 300)
		recoverytest.PutFile(t, b.Snapshot, filepath.Join(dir, snapshot))
		recoverytest.PutFile(t, b.DB, filepath.Join(dir, database))
		etcdtest.WriteValue(t, dir, backupPair{Member: b.Member, Live: recoverytest.View{Revision: b.Live.Revision, Keyspace: b.Live.Keyspace}})
	})
	b := etcdtest.ReadValue[backupPair](t, dir)
	b.Snapshot = filepath.Join(dir, snapshot)
	b.DB = filepath.Join(dir, database)
	return b
}

// collect reads a stream to its end.
func collect[T any](t *testing.T, stream ledger.Stream[T]) []T {
	t.Helper()
	var values []T
	for value, err := range stream {
		recoverytest.Check(t, err)
		values = append(values, value)
	}
	return values
}

// assertSameLines checks that got equals want and is not empty.
func assertSameLines[T comparable](t *testing.T, got, want []T) {
	t.Helper()
	if len(got) != len(want) || len(want) == 0 {
		t.Errorf("got %d lines, want %d (must not be 0)", len(got), len(want))
	}
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("line %d: got %+v, want %+v", i, got[i], want[i])
		}
	}
}

// flipBit flips a bit of the byte at the given offset. A negative offset counts from the end.
func flipBit(t *testing.T, path string, offset int) {
	t.Helper()
	data := recoverytest.ReadAll(t, path)
	data[(offset+len(data))%len(data)] ^= 1
	recoverytest.Check(t, os.WriteFile(path, data, 0o600))
}

// openerOf returns a function that opens the file, for the ledger's stream readers.
func openerOf(path string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { return os.Open(path) }
}

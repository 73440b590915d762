//go:build integration

package offline

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestExtractMatchesServer(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := makeBackups(t, ctx, 400)
	for kind, path := range map[recovery.Kind]string{recovery.SavedSnapshot: b.Snapshot, recovery.DBCopy: b.DB} {
		t.Run(string(kind), func(t *testing.T) {
			worker := testWorker(t, "serve")
			before := recoverytest.DigestOf(t, path)
			source, err := Check(ctx, worker, kind, path)
			if err != nil {
				t.Fatal(err)
			}
			if source.RestorePoint != b.Live.Revision || source.Compacted != b.Live.Compacted || source.Compacted == 0 {
				t.Errorf("got restore point %d and compaction revision %d, want %d and %d",
					source.RestorePoint, source.Compacted, b.Live.Revision, b.Live.Compacted)
			}
			if source.Keys != int64(len(b.Live.Keyspace)) || source.Records <= int64(len(b.Live.History)) {
				t.Errorf("got %d keys in %d records, want %d keys and more records than the %d events after the compaction",
					source.Keys, source.Records, len(b.Live.Keyspace), len(b.Live.History))
			}
			if source.StorageVersion != "3.7.0" || !slices.Equal(source.MemberIDs(), []identity.MemberID{b.Member}) {
				t.Errorf("got storage version %q, members %v; want 3.7.0 and %v", source.StorageVersion, source.MemberIDs(), b.Member)
			}
			x := newExtraction(t.TempDir())
			contents, err := Extract(ctx, worker, source, x)
			if err != nil {
				t.Fatal(err)
			}
			if contents.HashKV != b.Live.Hash.Hash || contents.CompactRevision != b.Live.Hash.CompactRevision {
				t.Errorf("got HashKV %d compacted at %d, want %d at %d", contents.HashKV, contents.CompactRevision,
					b.Live.Hash.Hash, b.Live.Hash.CompactRevision)
			}
			assertSameLines(t, collect(t, ledger.ReadRecords(openerOf(x.History))), b.Live.History)
			assertSameLines(t, collect(t, ledger.ReadKeyValues(openerOf(x.Keyspace))), b.Live.Keyspace)
			if contents.Records != int64(len(b.Live.History)) || contents.Keys != int64(len(b.Live.Keyspace)) {
				t.Errorf("got %+v, want %d records and %d keys", contents, len(b.Live.History), len(b.Live.Keyspace))
			}
			if after := recoverytest.DigestOf(t, path); after != before || after != source.SHA256 {
				t.Errorf("got digest %s before, %s after and %s in the manifest, want all equal", before, after, source.SHA256)
			}
			recoverytest.AssertEmpty(t, worker.Scratch)
		})
	}
}

// newExtraction returns an Extraction that writes all of its files to dir.
func newExtraction(dir string) Extraction {
	return Extraction{
		DigestKey: recoverytest.DigestKey(),
		History:   filepath.Join(dir, "history"),
		Keyspace:  filepath.Join(dir, "keyspace"),
		Leases:    filepath.Join(dir, "leases"),
		State:     filepath.Join(dir, "state"),
	}
}

func TestExtractRejectsChangedBackup(t *testing.T) {
	ctx := recoverytest.Context(t)
	b := makeBackups(t, ctx, 20)
	worker := testWorker(t, "serve")
	source, err := Check(ctx, worker, recovery.DBCopy, b.DB)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	x := newExtraction(dir)
	flipBit(t, b.DB, -1)
	if _, err := Extract(ctx, worker, source, x); !errors.Is(err, recovery.ErrSourceChanged) {
		t.Errorf("got %v, want ErrSourceChanged", err)
	}
	recoverytest.AssertEmpty(t, dir)
	recoverytest.AssertEmpty(t, worker.Scratch)
}

func TestExtractDoesNotOverwriteOutput(t *testing.T) {
	ctx := recoverytest.Context(t)
	worker := testWorker(t, "serve")
	source, err := Check(ctx, worker, recovery.DBCopy, makeBackups(t, ctx, 20).DB)
	if err != nil {
		t.Fatal(err)
	}
	x := newExtraction(t.TempDir())
	if err := os.WriteFile(x.Keyspace, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Extract(ctx, worker, source, x); !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v for an existing output file, want fs.ErrExist", err)
	}
	if mine, err := os.ReadFile(x.Keyspace); err != nil || string(mine) != "mine" {
		t.Errorf("the existing file contains %q (%v), want it unchanged", mine, err)
	}
}

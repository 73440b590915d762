package faults

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

// etcd repairs some kinds of corruption. The entry size varies the record's padding and where in a record the WAL's midpoint falls.
func TestCorruptWALIsAChecksumMismatch(t *testing.T) {
	defer func(usual int64) { wal.SegmentSizeBytes = usual }(wal.SegmentSizeBytes)
	wal.SegmentSizeBytes = 1 << 20 // instead of 64 MB, most of which would be zeros
	for size := 1; size <= 16; size++ {
		dir := filepath.Join(t.TempDir(), "wal")
		writeWAL(t, dir, size)
		path := filepath.Join(dir, filepath.Base(walPath))
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		data = append(bytes.TrimRight(data, "\x00"), make([]byte, 4096)...)
		if err := errors.Join(changeWALRecord(data, 0, 1), os.WriteFile(path, data, 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, err := wal.ValidSnapshotEntries(zap.NewNop(), dir); !errors.Is(err, walpb.ErrCRCMismatch) {
			t.Errorf("entries of %d bytes: got %v, want a checksum mismatch", size, err)
		}
	}
}

// writeWAL creates a WAL whose entries have the given size.
func writeWAL(t *testing.T, dir string, size int) {
	t.Helper()
	log, err := wal.Create(zap.NewNop(), dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	var entries []*raftpb.Entry
	for index := range uint64(1000) {
		entries = append(entries, &raftpb.Entry{Index: new(index + 1), Data: bytes.Repeat([]byte{0xff}, size)})
	}
	if err := errors.Join(log.Save(&raftpb.HardState{}, entries), log.Close()); err != nil {
		t.Fatal(err)
	}
}

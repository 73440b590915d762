package ownrecovery

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOnlyALaterFileCountsAsAWrite(t *testing.T) {
	store := t.TempDir()
	path := filepath.Join(store, "etcd.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	last := LastChange(t.Context(), store)
	if wrote, err := AwaitWrite(t.Context(), store, last, DeltaTimeout); wrote || err != nil {
		t.Errorf("with the command's own file: got %v, %v; want no write", wrote, err)
	}
	if err := os.Chtimes(path, time.Time{}, last.Add(time.Second)); err != nil {
		t.Fatal(err)
	}
	if wrote, err := AwaitWrite(t.Context(), store, last, 0); !wrote || err != nil {
		t.Errorf("after a change: got %v, %v; want a write", wrote, err)
	}
}

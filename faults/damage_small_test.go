package faults

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// An application's test often writes so little that bbolt stores the keys inside their parent's page.
func TestASmallDatabaseCanBeCorrupted(t *testing.T) {
	value := bytes.Repeat([]byte("v"), minCorruptibleValueBytes)
	record, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte("k"), CreateRevision: 2, ModRevision: 2, Version: 1, Value: value})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		keys, err := tx.CreateBucket([]byte("key"))
		if err != nil {
			return err
		}
		return keys.Put([]byte("revision"), record)
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	for name, corrupt := range map[string]corruptFunc{"damage": zeroLeafPage, "damage-values": changeValue} {
		data, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(data, value) {
			t.Fatalf("the database lacks the value: %v", err)
		}
		if err := corrupt(data, 0, 1); err != nil || bytes.Contains(data, value) {
			t.Errorf("%s left the value intact: %v", name, err)
		}
	}
}

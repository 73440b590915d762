package boltpage_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
)

func TestChangeValueLeavesLongKeysAlone(t *testing.T) {
	g := NewWithT(t)
	key, value := bytes.Repeat([]byte("k"), 200), []byte("short")
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, nil)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucket([]byte("key"))
		g.Expect(err).NotTo(HaveOccurred())
		for revision, record := range []*mvccpb.KeyValue{{Key: key, Value: value}, {Key: key}} { // a put and a delete
			encoded, err := proto.Marshal(record)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(bucket.Put([]byte{byte(revision)}, encoded)).To(Succeed())
		}
		return nil
	})).To(Succeed())
	g.Expect(db.Close()).To(Succeed())
	data, err := os.ReadFile(path)
	g.Expect(err).NotTo(HaveOccurred())
	want := bytes.Replace(data, value, []byte("shOrt"), 1)
	leaves, err := boltpage.FindLeaves(data)
	g.Expect(err).NotTo(HaveOccurred())

	g.Expect(slices.ContainsFunc(leaves, boltpage.Page.ChangeValue)).To(BeTrue())

	g.Expect(bytes.Equal(data, want)).To(BeTrue(), "only one byte of the value should differ")
}

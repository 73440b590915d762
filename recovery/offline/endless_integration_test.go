//go:build integration

package offline

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"github.com/etcd-drill/etcd-drill/internal/backups/recoverytest"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The layout of a branch page (go.etcd.io/bbolt/internal/common/page.go).
const (
	countOffset, overflowOffset, firstChildOffset = 10, 12, 24
	elementBytes                                  = 16
)

// linkToItself makes a branch page its own child, as a lost write does after the page has been reused.
func linkToItself(page []byte) {
	for i := range int(binary.LittleEndian.Uint16(page[countOffset:])) {
		copy(page[firstChildOffset+i*elementBytes:], page[:8])
	}
}

func claimBillionsOfPages(page []byte) {
	binary.LittleEndian.PutUint32(page[overflowOffset:], math.MaxUint32)
}

// withEditedPage returns a copy of a database in which edit has changed the root page of a bucket. A nil bucket is the list of buckets.
func withEditedPage(t *testing.T, database string, hasFreelist bool, bucket []byte, edit func(page []byte)) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	recoverytest.PutFile(t, database, path)
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, NoFreelistSync: !hasFreelist})
	recoverytest.Check(t, err)
	var offset int
	recoverytest.Check(t, db.View(func(tx *bolt.Tx) error {
		root := tx.Cursor().Bucket()
		if bucket != nil {
			root = tx.Bucket(bucket)
		}
		offset = int(root.Root()) * db.Info().PageSize
		return nil
	}))
	recoverytest.Check(t, db.Close())
	content, err := os.ReadFile(path)
	recoverytest.Check(t, err)
	edit(content[offset:])
	recoverytest.Check(t, os.WriteFile(path, content, 0o600))
	return path
}

func TestPagesOnWhichBoltNeverFinishes(t *testing.T) {
	b := storedBackups(t)
	for _, hasFreelist := range []bool{false, true} {
		t.Run(fmt.Sprint("stored freelist ", hasFreelist), func(t *testing.T) {
			ctx := t.Context()
			worker := testWorker(t, "serve")
			worker.Log = nil
			worker.Within = time.Minute // a worker that loops would use all memory
			cycle := withEditedPage(t, b.DB, hasFreelist, schema.Key.Name(), linkToItself)
			for name, path := range map[string]string{"cycle": cycle, "size": withEditedPage(t, b.DB, hasFreelist, nil, claimBillionsOfPages)} {
				if _, err := Check(ctx, worker, recovery.DBCopy, path); !errors.Is(err, recovery.ErrBadStructure) {
					t.Errorf("%s: got %v, want ErrBadStructure", name, err)
				}
			}
			peeked, err := Peek(ctx, worker, []string{cycle, b.DB})
			if err != nil || peeked[0].RestorePoint != 0 || peeked[1].RestorePoint != b.Live.Revision {
				t.Errorf("got %+v and %v, want a restore point only for the intact database", peeked, err)
			}
			if forked, err := Forked(ctx, worker, cycle, b.DB); err != nil || forked {
				t.Errorf("got %t and %v, want no proof of a fork", forked, err)
			}
		})
	}
}

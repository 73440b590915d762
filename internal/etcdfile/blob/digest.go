package blob

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// sectorBytes divides every bbolt page size, so the remainder of a file's size shows whether a checksum follows the last page.
const sectorBytes = 512

// TrailingHash verifies the checksum at the end of a recovery.SavedSnapshot. It hashes everything written to it except the last 32 bytes,
// which it retains.
type TrailingHash struct {
	hash    hash.Hash
	trailer []byte
}

// NewTrailingHash returns an empty TrailingHash.
func NewTrailingHash() *TrailingHash { return &TrailingHash{hash: sha256.New()} }

// Write implements io.Writer and never fails.
func (t *TrailingHash) Write(data []byte) (int, error) {
	if len(data) >= sha256.Size {
		t.hash.Write(t.trailer)
		t.hash.Write(data[:len(data)-sha256.Size])
		t.trailer = append(t.trailer[:0], data[len(data)-sha256.Size:]...)
		return len(data), nil
	}
	t.trailer = append(t.trailer, data...)
	if surplus := len(t.trailer) - sha256.Size; surplus > 0 {
		t.hash.Write(t.trailer[:surplus])
		t.trailer = append(t.trailer[:0], t.trailer[surplus:]...)
	}
	return len(data), nil
}

// Digest returns the hexadecimal SHA-256 of all bytes written, including the trailer.
func (t *TrailingHash) Digest() string {
	clone, err := t.hash.(hash.Cloner).Clone()
	if err != nil { // crypto/sha256 always supports cloning
		panic(err)
	}
	clone.Write(t.trailer)
	return hex.EncodeToString(clone.Sum(nil))
}

// Fault verifies the checksum of a snapshot of the given size. It returns a sentinel error and the reason, or nil if the checksum is valid.
func (t *TrailingHash) Fault(size int64) (fault error, reason string) { //nolint:staticcheck // a classification, not a failure
	if size == 0 {
		return recovery.ErrEmpty, ""
	}
	if size%sectorBytes != sha256.Size {
		return recovery.ErrNoHash, fmt.Sprintf("its size of %d bytes is not a whole number of pages plus a %d-byte checksum", size, sha256.Size)
	}
	if sum := t.hash.Sum(nil); string(sum) != string(t.trailer) {
		return recovery.ErrBadHash, "the snapshot is corrupt or was modified (for example, by etcdutl hashkv)"
	}
	return nil, ""
}

// KindOf distinguishes a snapshot from a database copy by its size, as etcdutl does (hasChecksum in etcdutl/snapshot/v3_snapshot.go).
func KindOf(size int64) recovery.Kind {
	if size%sectorBytes == sha256.Size {
		return recovery.SavedSnapshot
	}
	return recovery.DBCopy
}

// HasBadHash reports whether the file is a snapshot whose checksum does not match its content.
func HasBadHash(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false // the error is reported when the backup is read
	}
	defer file.Close() //nolint:errcheck // read-only file
	sum := NewTrailingHash()
	size, err := io.Copy(sum, file)
	fault, _ := sum.Fault(size)
	return err == nil && errors.Is(fault, recovery.ErrBadHash)
}

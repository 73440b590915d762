package blob

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestTrailingHashIgnoresWriteBoundaries(t *testing.T) {
	content := bytes.Repeat([]byte("0123456789abcdef"), 64)
	sum := sha256.Sum256(content)
	file := append(bytes.Clone(content), sum[:]...)
	fileSum := sha256.Sum256(file)
	for _, chunkSize := range []int{1, 7, 31, 32, 33, 500, len(file)} {
		hasher := NewTrailingHash()
		for chunk := range slices.Chunk(file, chunkSize) {
			if _, err := hasher.Write(chunk); err != nil {
				t.Fatal(err)
			}
		}
		if fault, reason := hasher.Fault(int64(len(file))); fault != nil {
			t.Errorf("chunk size %d: got %v (%s), want no fault", chunkSize, fault, reason)
		}
		if want := hex.EncodeToString(fileSum[:]); hasher.Digest() != want {
			t.Errorf("chunk size %d: got digest %s, want %s", chunkSize, hasher.Digest(), want)
		}
	}
}

// In a truncated snapshot, the last 32 bytes are user data rather than a checksum.
func TestFaultDoesNotLeakTrailer(t *testing.T) {
	secret := []byte("a secret with thirty-two letters")
	hasher := NewTrailingHash()
	if _, err := hasher.Write(append(make([]byte, 512), secret...)); err != nil {
		t.Fatal(err)
	}
	if fault, why := hasher.Fault(512 + 32); !errors.Is(fault, recovery.ErrBadHash) || strings.Contains(why, hex.EncodeToString(secret)) {
		t.Errorf("got %v (%s), want ErrBadHash without the data", fault, why)
	}
}

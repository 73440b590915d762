package ledger

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
)

// digestBytes is the length to which the HMAC is truncated. With 128 bits, a collision within one drill is practically impossible.
const digestBytes = 16

// Digest returns the digest that represents a value in the evidence: the first 16 bytes of its HMAC-SHA256, in lowercase hexadecimal. The
// digest is keyed because short secrets could be guessed from a plain hash. Digests computed with different keys cannot be compared.
func Digest(key, value []byte) string { return Digester(key)(value) }

// Digester returns a function that computes Digest with the given key and reuses its buffers. The function is not safe for concurrent use.
func Digester(key []byte) func(value []byte) string {
	mac := hmac.New(sha256.New, key)
	sum := make([]byte, 0, sha256.Size)
	text := make([]byte, hex.EncodedLen(digestBytes))
	return func(value []byte) string {
		mac.Reset()
		mac.Write(value) // never fails, see hash.Hash
		sum = mac.Sum(sum[:0])
		hex.Encode(text, sum[:digestBytes])
		return string(text)
	}
}

package dbpages

import (
	"bytes"
	"crypto/sha256"

	"google.golang.org/protobuf/encoding/protowire"
)

const (
	digestBytes = 16
	// outlineHeader starts an outline: the tag of the field "value", and the length of the digest. etcd's own records start with the key.
	outlineHeader = "\x2a\x10"
)

// Outline returns a short replacement for the record's stored value. It is an mvccpb.KeyValue with the same revision and lease, whose key
// is a digest of the key, and whose value is a digest of the whole record. A bump's mark stays empty.
func (r *Record) Outline() []byte {
	if len(r.Stored.Value) == 0 {
		return nil
	}
	outline := append([]byte(outlineHeader), digest(r.Stored.Value)...)
	outline = protowire.AppendBytes(protowire.AppendTag(outline, 1, protowire.BytesType), digest(r.Key))
	outline = protowire.AppendVarint(protowire.AppendTag(outline, 3, protowire.VarintType), uint64(r.Main))
	return protowire.AppendVarint(protowire.AppendTag(outline, 6, protowire.VarintType), uint64(r.Lease))
}

// SameRecord reports whether two values of the bucket "key" are equal. Either may be the result of Record.Outline.
func SameRecord(a, b []byte) bool {
	isOutline := func(value []byte) bool { return bytes.HasPrefix(value, []byte(outlineHeader)) }
	if isOutline(a) == isOutline(b) {
		return bytes.Equal(a, b)
	}
	if isOutline(b) {
		a, b = b, a
	}
	return bytes.HasPrefix(a[len(outlineHeader):], digest(b))
}

func digest(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:digestBytes]
}

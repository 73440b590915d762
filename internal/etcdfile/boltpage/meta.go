package boltpage

import (
	"encoding/binary"
	"hash/fnv"
)

// The layout of a meta page (go.etcd.io/bbolt/internal/common/meta.go). bbolt writes the fields in host byte order, which is little-endian
// on the hosts that etcd supports.
const (
	magicOffset       = HeaderBytes
	versionOffset     = HeaderBytes + 4
	pageSizeOffset    = HeaderBytes + 8
	rootOffset        = HeaderBytes + 16
	highWaterOffset   = HeaderBytes + 40
	transactionOffset = HeaderBytes + 48
	checksumOffset    = HeaderBytes + 56

	// HighWaterEnd is the number of bytes of a meta page that ParseMeta needs for Meta.HighWater.
	HighWaterEnd = highWaterOffset + 8
	// MetaBytes is the number of bytes that a meta page uses, including the page header.
	MetaBytes = checksumOffset + 8

	magic = 0xED0CDAED
)

// Meta is the content of one of the two meta pages, with which a database starts.
type Meta struct {
	// HasMagic is set if the page has bbolt's magic number.
	HasMagic bool
	// IsIntact is set if the page is also complete and has a valid checksum. Otherwise, the fields below can have any value.
	IsIntact bool

	Version     uint32 // of the file format
	PageSize    uint32 // in bytes
	Root        uint64 // the ID of the root bucket's page
	HighWater   uint64 // the number of pages that have ever been used
	Transaction uint64 // bbolt uses the valid meta page in which this is higher
}

// ParseMeta decodes the meta page at an offset, whatever its content. Bytes beyond the end of data count as zeros.
func ParseMeta(data []byte, offset int) Meta {
	var page [MetaBytes]byte
	isComplete := copy(page[:], data[min(offset, len(data)):]) == MetaBytes
	sum := fnv.New64a()
	sum.Write(page[magicOffset:checksumOffset])
	hasMagic := binary.LittleEndian.Uint32(page[magicOffset:]) == magic
	return Meta{
		HasMagic:    hasMagic,
		IsIntact:    hasMagic && isComplete && sum.Sum64() == binary.LittleEndian.Uint64(page[checksumOffset:]),
		Version:     binary.LittleEndian.Uint32(page[versionOffset:]),
		PageSize:    binary.LittleEndian.Uint32(page[pageSizeOffset:]),
		Root:        binary.LittleEndian.Uint64(page[rootOffset:]),
		HighWater:   binary.LittleEndian.Uint64(page[highWaterOffset:]),
		Transaction: binary.LittleEndian.Uint64(page[transactionOffset:]),
	}
}

package datadir

import (
	"encoding/binary"
	"io"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// readHeader returns the first size bytes of a file, or nil if it is shorter or cannot be read.
func readHeader(path string, size int) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close() //nolint:errcheck // read-only
	header := make([]byte, size)
	if _, err := io.ReadFull(file, header); err != nil {
		return nil
	}
	return header
}

// IsTiny reports whether a file is a bbolt database that has never needed more than a few pages. This distinguishes a database whose
// buckets have not been created yet from a damaged one. The file's size does not, because bbolt allocates space in advance.
func IsTiny(db string) bool {
	const (
		magic       = 0xED0CDAED
		magicOffset = 16 // in the first meta page
		pagesOffset = 56 // of the meta page's high-water mark, which is the number of pages that have ever been used
		maxPages    = 8
	)
	header := readHeader(db, pagesOffset+8)
	return header != nil && binary.NativeEndian.Uint32(header[magicOffset:]) == magic &&
		binary.NativeEndian.Uint64(header[pagesOffset:]) <= maxPages
}

// WALOwner returns the IDs of the member that wrote the WAL and of its cluster, or zeros if they cannot be read. It takes no lock.
func (l Layout) WALOwner() (member, cluster uint64) {
	metadata := l.walMetadata()
	return protofield.First(metadata, walNodeID).Varint, protofield.First(metadata, walClusterID).Varint
}

// walMetadata returns the WAL's encoded metadata, or nil.
func (l Layout) walMetadata() []byte {
	p, err := l.resolve()
	if err != nil {
		return nil
	}
	files, _ := p.live().walFiles() // the owner remains unknown
	if len(files) == 0 {
		return nil
	}
	// Every segment starts with a checksum record and a metadata record. Each is preceded by its length and followed by padding.
	const (
		headerSize = 256 // enough for both records
		lengthSize = 8   // the field is little-endian, and these records are so short that its first two bytes hold the length
		alignment  = 8   // a record is padded to a multiple of this size
	)
	rest := readHeader(files[0], headerSize)
	for range 2 {
		if len(rest) < lengthSize {
			return nil
		}
		length := int(binary.LittleEndian.Uint16(rest))
		end := lengthSize + (length+alignment-1)/alignment*alignment
		if end > len(rest) {
			return nil
		}
		record := rest[lengthSize : lengthSize+length]
		if protofield.First(record, walRecordType).Varint == walMetadata {
			return protofield.First(record, walRecordData).Bytes
		}
		rest = rest[end:]
	}
	return nil
}

// The parts of the WAL's format that WALOwner needs.
const (
	walRecordType = 1 // a field of walpb.Record
	walRecordData = 3 // a field of walpb.Record
	walMetadata   = 1 // a record type
	walNodeID     = 1 // a field of etcdserverpb.Metadata
	walClusterID  = 2 // a field of etcdserverpb.Metadata
)

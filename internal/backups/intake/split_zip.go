package intake

import (
	"archive/zip"
	"compress/flate"
	"encoding/binary"
	"hash"
	"hash/crc32"
	"io"
	"math"
)

// zipSpanMagic starts the first part of an archive written by "zip -s".
const zipSpanMagic = "PK\x07\x08"

// The sizes of zip records, from sections 4.3.7 and 4.3.9 of PKWARE's APPNOTE.TXT.
const (
	zipHeaderBytes       = 30
	zipDescriptorBytes   = 16
	zip64DescriptorBytes = 24
)

// The general purpose flags of a zip entry, from section 4.4.4 of APPNOTE.TXT.
const (
	zipFlagEncrypted  = 1 << 0
	zipFlagDescriptor = 1 << 3
)

// joinedZip reads the concatenated parts of a split zip archive. The offsets in its central directory are relative to parts whose
// boundaries are lost, so the entries are located by walking from one local header to the next.
type joinedZip struct {
	from io.ReaderAt
	next int64 // offset of the next local header
}

// locate returns a function that opens the entry. It must be called for every entry, in order.
func (z *joinedZip) locate(file *zip.File) (open func() (io.ReadCloser, error), err error) {
	var header [zipHeaderBytes]byte
	if _, err := z.from.ReadAt(header[:], z.next); err != nil {
		return nil, err
	}
	if string(header[:len(zipMagic)]) != zipMagic {
		return nil, zip.ErrFormat
	}
	nameBytes := int64(binary.LittleEndian.Uint16(header[26:]))
	extraBytes := int64(binary.LittleEndian.Uint16(header[28:]))
	start := z.next + zipHeaderBytes + nameBytes + extraBytes
	data := io.NewSectionReader(z.from, start, int64(file.CompressedSize64))
	z.next = start + data.Size()
	if hasDescriptor := file.Flags&zipFlagDescriptor != 0; hasDescriptor && file.UncompressedSize64 >= math.MaxUint32 {
		z.next += zip64DescriptorBytes
	} else if hasDescriptor {
		z.next += zipDescriptorBytes
	}
	return func() (io.ReadCloser, error) {
		switch file.Method {
		case zip.Store:
			return &zipEntry{ReadCloser: io.NopCloser(data), sum: crc32.NewIEEE(), want: file.CRC32}, nil
		case zip.Deflate:
			return &zipEntry{ReadCloser: flate.NewReader(data), sum: crc32.NewIEEE(), want: file.CRC32}, nil
		}
		return nil, zip.ErrAlgorithm
	}, nil
}

// zipEntry verifies an entry's checksum when it has been read to the end.
type zipEntry struct {
	io.ReadCloser
	sum  hash.Hash32
	want uint32
}

// Read implements io.Reader.
func (e *zipEntry) Read(data []byte) (int, error) {
	n, err := io.TeeReader(e.ReadCloser, e.sum).Read(data)
	if err == io.EOF && e.sum.Sum32() != e.want {
		return n, zip.ErrChecksum
	}
	return n, err
}

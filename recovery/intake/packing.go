package intake

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"compress/lzw"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"net/http/httputil"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"
	"github.com/pierrec/lz4/v4"

	"github.com/etcd-drill/etcd-drill/recovery/internal/blob"
)

const (
	// headBytes is how much of a file shows whether it is a database: with pages of 64 KiB, the second meta page is there.
	headBytes = 66 << 10
	// maxPackings limits how often a backup may be packed.
	maxPackings = 8
	// zstdWindow limits the memory for a file compressed with "zstd --long".
	zstdWindow = 128 << 20
	// zipMagic starts a zip archive.
	zipMagic = "PK\x03\x04"
)

// packing is a format around a backup: an archive, or a stream to decode.
type packing struct {
	name  string                             // the usual extension
	magic string                             // the first bytes
	open  func(io.Reader) (io.Reader, error) // nil for an archive
}

func unzstd(r io.Reader) (io.Reader, error) {
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindow))
}

func packings() []packing {
	return []packing{
		{"gz", "\x1f\x8b", func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
		{"zst", "\x28\xb5\x2f\xfd", unzstd},
		{"xz", "\xfd7zXZ\x00", func(r io.Reader) (io.Reader, error) { return xz.NewReader(r, 0) }},
		{"bz2", "BZh", func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
		{"lz4", "\x04\x22\x4d\x18", func(r io.Reader) (io.Reader, error) { return &lz4Frames{in: bufio.NewReader(r)}, nil }},
		{"zip", zipMagic, nil},
		{"zip", zipSpanMagic, nil},
	}
}

// unsigned are formats without reliable first bytes. They are recognised by what they decode to.
func unsigned() []packing {
	return []packing{
		{"zlib", "", func(r io.Reader) (io.Reader, error) { return zlib.NewReader(r) }}, // Gardener uses zlib and lzw
		{"lzw", "", func(r io.Reader) (io.Reader, error) { return lzw.NewReader(r, lzw.LSB, 8), nil }},
		{"base64", "", func(r io.Reader) (io.Reader, error) { return base64.NewDecoder(base64.StdEncoding, r), nil }},
		// Some object stores keep the chunk headers of an upload in the file.
		{"aws-chunked", "", func(r io.Reader) (io.Reader, error) { return httputil.NewChunkedReader(r), nil }},
		{"zst", "", unzstd}, // pzstd writes another frame first
	}
}

// packingOf returns the outermost format of a file with this beginning; nil if there is none.
func packingOf(head []byte) *packing {
	if p := signedPackingOf(head); p != nil || isDatabase(head) {
		return p
	}
	for _, p := range unsigned() {
		decoded, err := p.open(bytes.NewReader(head))
		if err != nil {
			continue
		}
		first, _ := io.ReadAll(io.LimitReader(decoded, 4<<10)) // the head ends early
		if isDatabase(first) || signedPackingOf(first) != nil {
			return &p
		}
	}
	return nil
}

func signedPackingOf(head []byte) *packing {
	if hasMagic(head, 0) { // its first bytes could be those of any format
		return nil
	}
	for _, p := range packings() {
		if bytes.HasPrefix(head, []byte(p.magic)) {
			return &p
		}
	}
	if _, err := tar.NewReader(bytes.NewReader(head)).Next(); err == nil {
		return &packing{name: "tar"}
	}
	return nil
}

// lz4Frames reads all frames of a file. Package lz4 reads the first one only.
type lz4Frames struct {
	in    *bufio.Reader
	frame io.Reader
}

// Read implements io.Reader.
func (l *lz4Frames) Read(data []byte) (n int, err error) {
	for {
		if l.frame == nil {
			if _, err := l.in.Peek(1); err != nil {
				return 0, err
			}
			l.frame = lz4.NewReader(l.in)
		}
		if n, err = l.frame.Read(data); !errors.Is(err, io.EOF) {
			return n, err
		}
		if l.frame = nil; n > 0 {
			return n, nil
		}
	}
}

// isDatabase reports whether bbolt's magic is where a meta page must have it.
func isDatabase(head []byte) bool {
	return hasMagic(head, 0) || hasMagic(head, 4<<10) || hasMagic(head, 16<<10) || hasMagic(head, 64<<10) // page sizes of Linux
}

func hasMagic(head []byte, page int) bool {
	at := page + blob.BoltHeaderBytes
	return len(head) >= at+4 && binary.LittleEndian.Uint32(head[at:]) == blob.BoltMagic
}

// peeled is a stream without its compression and encodings.
type peeled struct {
	*bufio.Reader
	head    []byte
	packing []string
	stamps  []stamp // the times in gzip headers
	archive string  // the format; empty if it is no archive
}

func peel(from io.Reader) (p peeled, err error) {
	for len(p.packing) <= maxPackings {
		p.Reader = bufio.NewReaderSize(struct{ io.Reader }{from}, headBytes) // lz4 fails if its WriteTo follows a Read
		p.head, _ = p.Peek(headBytes)                                        // reading on repeats the error
		next := packingOf(p.head)
		if next == nil {
			return p, nil
		}
		if next.open == nil {
			p.archive = next.name
			return p, nil
		}
		p.packing = append(p.packing, next.name)
		if from, err = next.open(p.Reader); err != nil {
			return p, err
		}
		if compressed, ok := from.(*gzip.Reader); ok {
			p.stamps = append(p.stamps, exactStamp(compressed.ModTime, FromArchive))
		}
	}
	return p, nil // whoever unpacks it counts again
}

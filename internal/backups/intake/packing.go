package intake

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/lzw"
	"compress/zlib"
	"encoding/base64"
	"errors"
	"io"
	"net/http/httputil"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"
	"github.com/pierrec/lz4/v4"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
)

const (
	// headBytes is the number of leading bytes needed to recognize a database. It covers the second meta page for pages of up to 64 KiB.
	headBytes = 66 << 10
	// maxPackings limits the nesting depth of archives and compression formats.
	maxPackings = 8
	// zstdWindow limits the memory for a file compressed with "zstd --long".
	zstdWindow = 128 << 20
	// zipMagic starts a zip archive.
	zipMagic = "PK\x03\x04"
)

// packing is a format that wraps a backup: an archive, or a compressed or encoded stream.
type packing struct {
	name  string                             // the usual extension
	magic string                             // the first bytes
	open  func(io.Reader) (io.Reader, error) // nil for an archive
}

func unzstd(r io.Reader) (io.Reader, error) {
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindow))
}

func unlz4(r io.Reader) (io.Reader, error) { return &lz4Frames{in: bufio.NewReader(r)}, nil }

// packings returns the supported formats that start with a magic number.
func packings() []packing {
	return []packing{
		{name: "gz", magic: gzipMagic, open: gunzip},
		{name: "zst", magic: "\x28\xb5\x2f\xfd", open: unzstd},
		{name: "xz", magic: "\xfd7zXZ\x00", open: func(r io.Reader) (io.Reader, error) { return xz.NewReader(r, 0) }},
		{name: "bz2", magic: "BZh", open: func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
		{name: "lz4", magic: "\x04\x22\x4d\x18", open: unlz4},
		{name: "zip", magic: zipMagic},
		{name: "zip", magic: zipSpanMagic},
	}
}

// packingsWithoutMagic returns the formats that have no reliable magic number. They are recognized by their decoded content.
func packingsWithoutMagic() []packing {
	return []packing{
		{name: "zlib", open: func(r io.Reader) (io.Reader, error) { return zlib.NewReader(r) }}, // Gardener uses zlib and lzw
		{name: "lzw", open: func(r io.Reader) (io.Reader, error) { return lzw.NewReader(r, lzw.LSB, 8), nil }},
		{name: "base64", open: func(r io.Reader) (io.Reader, error) { return base64.NewDecoder(base64.StdEncoding, r), nil }},
		// Some object stores keep the chunk headers of an upload in the file.
		{name: "aws-chunked", open: func(r io.Reader) (io.Reader, error) { return httputil.NewChunkedReader(r), nil }},
		{name: "zst", open: unzstd}, // pzstd starts with a skippable frame
	}
}

// packingOf returns the outermost format of a file that starts with head, or nil if it has none.
func packingOf(head []byte) *packing {
	if p := packingByMagic(head); p != nil || isDatabase(head) {
		return p
	}
	for _, p := range packingsWithoutMagic() {
		decoded, err := p.open(bytes.NewReader(head))
		if err != nil {
			continue
		}
		first, _ := io.ReadAll(io.LimitReader(decoded, 4<<10)) // head is truncated, so an error is expected
		if isDatabase(first) || packingByMagic(first) != nil {
			return &p
		}
	}
	return nil
}

// packingByMagic returns the format whose magic number or tar header is at the start of head, or nil.
func packingByMagic(head []byte) *packing {
	if hasBoltMagic(head, 0) { // a database's first bytes could match any format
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

// lz4Frames reads all frames of an LZ4 stream. The lz4 package reads only the first.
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
		l.frame = nil
		if n > 0 {
			return n, nil
		}
	}
}

// isDatabase reports whether bbolt's magic number is at the position of either meta page.
func isDatabase(head []byte) bool {
	// The second meta page is one page into the file. Linux uses pages of 4, 16 or 64 KiB.
	return hasBoltMagic(head, 0) || hasBoltMagic(head, 4<<10) || hasBoltMagic(head, 16<<10) || hasBoltMagic(head, 64<<10)
}

// hasBoltMagic reports whether the page at the given byte offset has bbolt's magic number.
func hasBoltMagic(head []byte, pageOffset int) bool {
	return boltpage.ParseMeta(head, pageOffset).HasMagic
}

// decodedStream is a stream with its compression and encoding layers removed.
type decodedStream struct {
	*bufio.Reader
	head       []byte      // up to headBytes of the decoded content, which Reader has not yet consumed
	packing    []string    // the removed formats, outermost first
	timestamps []timestamp // the times in gzip headers
	archive    string      // the archive format; empty if the content is not an archive
}

// peel removes compression and encoding layers until it reaches an archive or unrecognized content.
func peel(from io.Reader) (p decodedStream, err error) {
	for len(p.packing) <= maxPackings {
		// The wrapper hides the source's WriteTo method, because lz4 fails if its WriteTo follows a Read.
		p.Reader = bufio.NewReaderSize(struct{ io.Reader }{from}, headBytes)
		p.head, _ = p.Peek(headBytes) // the next read returns the same error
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
		if compressed, ok := from.(*gzipMembers); ok {
			p.timestamps = append(p.timestamps, exactTimestamp(compressed.member.ModTime, FromArchive))
		}
	}
	return p, nil // the caller enforces maxPackings
}

package intake

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"compress/lzw"
	"compress/zlib"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// packedFile is one file of an archive.
type packedFile struct {
	name string
	data []byte
	link string // the target, if the file is a link
	time time.Time
}

func gzipped(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	finish(t, gzip.NewWriter(&out), data)
	return out.Bytes()
}

func zstded(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := zstd.NewWriter(&out)
	if err != nil {
		t.Fatal(err)
	}
	finish(t, w, data)
	return out.Bytes()
}

// zstdedWithLargeWindow returns a frame that asks for a window of 512 MiB. It edits the header, because an encoder with that window
// would clear a gigabyte of memory. See RFC 8878, section 3.1.1.1.
func zstdedWithLargeWindow(t *testing.T, data []byte) []byte {
	t.Helper()
	const (
		windowDescriptor = 5
		exponent         = 19 // the window has 1 << (10 + exponent) bytes
	)
	frame := zstded(t, data)
	frame[windowDescriptor] = exponent << 3
	var header zstd.Header
	if err := header.Decode(frame); err != nil || header.WindowSize != 512<<20 {
		t.Fatalf("got a window of %d bytes and error %v", header.WindowSize, err)
	}
	return frame
}

func lz4ed(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	finish(t, lz4.NewWriter(&out), data)
	return out.Bytes()
}

func finish(t *testing.T, w io.WriteCloser, data []byte) {
	t.Helper()
	_, err := w.Write(data)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
}

func zlibbed(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	finish(t, zlib.NewWriter(&out), data)
	return out.Bytes()
}

func lzwed(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	finish(t, lzw.NewWriter(&out, lzw.LSB, 8), data)
	return out.Bytes()
}

// base64d encodes data as the base64 command does, with line breaks.
func base64d(data []byte) []byte {
	text := []byte(base64.StdEncoding.EncodeToString(data))
	var out bytes.Buffer
	for len(text) > 76 {
		out.Write(append(text[:76:76], '\n'))
		text = text[76:]
	}
	return append(append(out.Bytes(), text...), '\n')
}

// chunked encodes data as an S3 upload with chunk headers.
func chunked(data []byte, extension string) []byte {
	var out bytes.Buffer
	for len(data) > 0 {
		n := min(len(data), 64<<10)
		fmt.Fprintf(&out, "%x%s\r\n%s\r\n", n, extension, data[:n])
		data = data[n:]
	}
	fmt.Fprintf(&out, "0%s\r\nx-amz-checksum-crc32:AAAAAA==\r\n\r\n", extension)
	return out.Bytes()
}

func zipped(t *testing.T, files ...packedFile) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, f := range files {
		part, err := w.CreateHeader(&zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: f.time})
		if err == nil {
			_, err = part.Write(f.data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func tarred(t *testing.T, files ...packedFile) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: 0o600, Size: int64(len(f.data)), Typeflag: tar.TypeReg, ModTime: f.time}
		if f.link != "" {
			header.Typeflag = tar.TypeSymlink
			header.Linkname = f.link
		}
		err := w.WriteHeader(header)
		if err == nil {
			_, err = w.Write(f.data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

const (
	tarBlockBytes = 512 // a header fills one block, and data is padded to whole blocks
	tarTypeOffset = 156 // position of the entry type in a header
)

// sparseTar returns an archive with one sparse file, as GNU tar -S writes it: one kilobyte of data followed by a hole.
func sparseTar(t *testing.T, name string, kilobyte []byte, sizeBytes int) []byte {
	t.Helper()
	block := tarred(t, packedFile{name: name, data: kilobyte}) // a regular header; the type and sparse map are set below
	header := block[:tarBlockBytes]
	// The offsets are those of the structs posix_header and oldgnu_header in GNU tar's tar.h.
	const (
		magic        = 257
		gnuFields    = 345
		firstRegion  = 386 // a region of data is an offset followed by a length
		secondRegion = 410
		realSize     = 483
		numberBytes  = 12
	)
	octal := func(at, n int) { copy(header[at:], fmt.Sprintf("%011o ", n)) }
	copy(header[magic:], "ustar  \x00") // GNU magic
	clear(header[gnuFields:])
	header[tarTypeOffset] = tar.TypeGNUSparse
	octal(firstRegion, 0)
	octal(firstRegion+numberBytes, len(kilobyte))
	octal(secondRegion, sizeBytes) // an empty region at the end of the file marks where the hole ends
	octal(secondRegion+numberBytes, 0)
	octal(realSize, sizeBytes)
	return resummed(block)
}

// resummed corrects the checksum of the first header in an archive.
func resummed(archive []byte) []byte {
	checksum := archive[148:156]
	copy(checksum, "        ") // the field counts as spaces in its own sum
	sum := 0
	for _, b := range archive[:tarBlockBytes] {
		sum += int(b)
	}
	copy(checksum, fmt.Sprintf("%06o\x00 ", sum))
	return archive
}

// encryptedZip returns an archive whose files are marked as encrypted.
func encryptedZip(t *testing.T, file packedFile) []byte {
	t.Helper()
	archive := zipped(t, file)
	for _, header := range []struct {
		magic       string
		flagsOffset int
	}{{"PK\x03\x04", 6}, {"PK\x01\x02", 8}} { // the local header and the central directory header
		archive[bytes.LastIndex(archive, []byte(header.magic))+header.flagsOffset] |= zipFlagEncrypted
	}
	return archive
}

// gzippedRepeatedly compresses data with gzip the given number of times.
func gzippedRepeatedly(t *testing.T, data []byte, times int) []byte {
	t.Helper()
	for range times {
		data = gzipped(t, data)
	}
	return data
}

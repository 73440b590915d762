package blob

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// boltMeta contains the relevant fields of a meta page that bbolt accepts.
type boltMeta struct {
	pageSize  int64
	highWater int64 // ID of the first page beyond the database
	txid      uint64
}

const (
	boltVersion = 2
	// bbolt searches for the second meta page at offsets from 1 KiB to 16 MiB (db.go, getPageSizeFromSecondMeta).
	boltMinPage = 1 << 10
	boltMaxPage = 1 << 24
)

// errNoMeta means that there is no valid meta page at an offset.
var errNoMeta = errors.New("no valid meta page")

func readMetaAt(file io.ReaderAt, offset int64) (boltMeta, error) {
	var page [boltpage.MetaBytes]byte
	if _, err := file.ReadAt(page[:], offset); err != nil {
		if errors.Is(err, io.EOF) {
			return boltMeta{}, errNoMeta
		}
		return boltMeta{}, err
	}
	meta := boltpage.ParseMeta(page[:], 0)
	if !meta.IsIntact || meta.Version != boltVersion {
		return boltMeta{}, errNoMeta
	}
	if meta.PageSize < boltMinPage || meta.PageSize > boltMaxPage || meta.HighWater > math.MaxInt64/boltMaxPage {
		return boltMeta{}, errNoMeta
	}
	return boltMeta{pageSize: int64(meta.PageSize), highWater: int64(meta.HighWater), txid: meta.Transaction}, nil
}

// CheckExtent returns an error if the backup's size is not a multiple of the page size or is smaller than its meta page specifies. It adds
// a warning to source if one meta page is invalid. file contains the backup's data. bbolt does not check the size: it maps the file and
// gets SIGBUS when it accesses a missing page.
func CheckExtent(file io.ReaderAt, source *recovery.Source) error {
	fail := func(fault error, format string, args ...any) error {
		return &recovery.SourceError{Path: source.Path, Fault: fault, Why: fmt.Sprintf(format, args...)}
	}
	size := source.SizeBytes
	if size == 0 {
		return fail(recovery.ErrEmpty, "")
	}
	if source.Kind == recovery.SavedSnapshot && KindOf(size) == recovery.SavedSnapshot {
		size -= sha256.Size
	}
	meta, invalid, err := readMeta(file, size)
	switch {
	case errors.Is(err, errNoMeta):
		return fail(recovery.ErrNotBolt, "neither meta page is valid")
	case err != nil:
		return err
	case meta.imageBytes() > size:
		return fail(recovery.ErrTruncated, "the database needs %d bytes, but the file has only %d", meta.imageBytes(), size)
	case size%meta.pageSize != 0:
		return fail(recovery.ErrMisaligned, "%d bytes is not a multiple of the page size (%d bytes)", size, meta.pageSize)
	case invalid >= 0:
		text := fmt.Sprintf("meta page %d is invalid; using the other meta page, which may be one transaction older", invalid)
		source.Warnings = append(source.Warnings, text)
		source.Corruption = append(source.Corruption, text)
	}
	return nil
}

// ImageBytes returns the size of a database according to its meta page, or 0 if that cannot be read. size is the file's size.
func ImageBytes(path string, size int64) int64 {
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close() //nolint:errcheck // read-only file
	meta, _, err := readMeta(file, size)
	if err != nil {
		return 0
	}
	return meta.imageBytes()
}

// IsTruncated reports whether a database file ends before its last page.
func IsTruncated(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() < ImageBytes(path, info.Size())
}

func (m boltMeta) imageBytes() int64 { return m.highWater * m.pageSize }

// readMeta returns the valid meta page with the higher transaction ID, and the index of the invalid meta page, or -1 if both are valid. If
// neither is valid, it returns errNoMeta.
func readMeta(file io.ReaderAt, size int64) (meta boltMeta, invalid int, err error) {
	meta, err = readMetaAt(file, 0)
	if err != nil && !errors.Is(err, errNoMeta) {
		return boltMeta{}, 0, err
	}
	invalid = -1
	if err != nil {
		invalid = 0
	}
	second, err := readSecondMeta(file, size, meta)
	switch {
	case err == nil && (invalid == 0 || second.txid > meta.txid):
		return second, invalid, nil
	case err == nil:
		return meta, invalid, nil
	case !errors.Is(err, errNoMeta) || invalid == 0:
		return boltMeta{}, 0, err
	default:
		return meta, 1, nil
	}
}

// readSecondMeta reads the second meta page. If the first one is invalid, it tries every possible page size.
func readSecondMeta(file io.ReaderAt, size int64, first boltMeta) (boltMeta, error) {
	if first.pageSize > 0 {
		return readMetaAt(file, first.pageSize)
	}
	for offset := int64(boltMinPage); offset <= boltMaxPage && offset < size; offset *= 2 {
		if meta, err := readMetaAt(file, offset); !errors.Is(err, errNoMeta) {
			return meta, err
		}
	}
	return boltMeta{}, errNoMeta
}

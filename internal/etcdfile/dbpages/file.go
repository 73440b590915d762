// Package dbpages reads the pages of an etcd database without bbolt, which trusts the meta pages and panics on corruption.
//
// A disk that loses a write leaves the page's previous content, which is usually a valid page with the right ID. This package therefore
// reads free pages too, and checks trees more strictly than bbolt does. It never writes, and each function takes time in proportion to the
// size of the file, whatever the content.
//
// The file is mapped into memory. All byte slices refer to that mapping, so they are read-only and valid only until Close.
package dbpages

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
)

const (
	firstDataPage = 2
	minPageBytes  = 1 << 9
	maxPageBytes  = 1 << 20
)

var (
	// ErrNoPages is returned for a file in which no page of a database can be found.
	ErrNoPages = errors.New("the file contains no database pages")
	// ErrUnreadable is returned if the disk fails, or the file shrinks, while the file is being read.
	ErrUnreadable = errors.New("a part of the database file cannot be read")
)

// PageID is a page's position in its file.
type PageID uint64

// File is a scanned database. It is safe for concurrent use.
type File struct {
	// Path is empty for the result of Parse.
	Path string
	// PageSize is in bytes.
	PageSize int

	data     []byte
	isMapped bool
	// pages holds the branch and leaf pages, whether in use or free, in the order of their IDs.
	pages []page
}

// Open maps and scans a database. Corruption is not an error, unless no page is left. The caller must call Close, and should use Guard.
func Open(path string) (*File, error) {
	data, err := mapFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the pages of %s: %w", path, err)
	}
	var f *File
	if err := Guard(func() (err error) { f, err = Parse(data); return err }); err != nil {
		return nil, errors.Join(fmt.Errorf("read the pages of %s: %w", path, err), syscall.Munmap(data))
	}
	f.Path = path
	f.isMapped = true
	return f, nil
}

func mapFile(path string) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe must not block
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only file
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() == 0 {
		return nil, ErrNoPages
	}
	return syscall.Mmap(int(file.Fd()), 0, int(info.Size()), syscall.PROT_READ, syscall.MAP_SHARED)
}

// Close releases the file.
func (f *File) Close() {
	if f.isMapped {
		_ = syscall.Munmap(f.data) // fails only for an address that is not mapped
	}
	*f = File{Path: f.Path, PageSize: f.PageSize}
}

// Guard calls read, and returns ErrUnreadable instead of crashing if the kernel cannot supply a mapped page to the calling goroutine.
func Guard(read func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		cause := recover()
		if _, isFault := cause.(interface{ Addr() uintptr }); isFault {
			err = ErrUnreadable
		} else if cause != nil {
			panic(cause)
		}
	}()
	return read()
}

// Parse scans the content of a database file.
func Parse(data []byte) (*File, error) {
	f := &File{data: data, PageSize: pageSizeOf(data)}
	if f.PageSize == 0 {
		return nil, ErrNoPages
	}
	for id := PageID(firstDataPage); id < f.pageCount(); id++ {
		if p, ok := f.scanPage(id); ok {
			f.pages = append(f.pages, p)
		}
	}
	f.measureTrees()
	return f, nil
}

func (f *File) pageCount() PageID { return PageID(len(f.data) / f.PageSize) }

// from returns the file's content from the start of a page.
func (f *File) from(id PageID) []byte { return f.data[int(id)*f.PageSize:] }

// find returns a branch or leaf page, or nil.
func (f *File) find(id PageID) *page {
	i, ok := slices.BinarySearchFunc(f.pages, id, func(p page, id PageID) int { return cmp.Compare(p.id, id) })
	if !ok {
		return nil
	}
	return &f.pages[i]
}

// HasLostMeta reports whether one of the two meta pages is invalid. bbolt silently uses the other one.
func (f *File) HasLostMeta() bool {
	return !boltpage.ParseMeta(f.data, 0).IsIntact || !boltpage.ParseMeta(f.data, f.PageSize).IsIntact
}

// pageSizeOf returns the size in a meta page or, if both are lost, the size with which most pages start with their own ID. It returns 0 if
// no size fits.
func pageSizeOf(data []byte) (best int) {
	for size := minPageBytes; size <= maxPageBytes; size *= 2 {
		for _, offset := range []int{0, size} {
			if m := boltpage.ParseMeta(data, offset); m.IsIntact && int(m.PageSize) == size {
				return size
			}
		}
	}
	most := 0
	for size := minPageBytes; size <= maxPageBytes; size *= 2 {
		count := 0
		for id := firstDataPage; id < len(data)/size; id++ {
			if hasHeader(data[id*size:], PageID(id)) {
				count++
			}
		}
		if count > most {
			best, most = size, count
		}
	}
	return best
}

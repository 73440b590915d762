// Package boltpage finds the pages of the keys in a database of etcd, so that they can be damaged. bbolt shows no pages of its files.
package boltpage

import (
	"encoding/binary"
	"errors"
)

// The layout of a bbolt file (internal/common of go.etcd.io/bbolt: page.go, meta.go, bucket.go), as far as it is needed here.
const (
	HeaderBytes   = 16
	ElementBytes  = 16
	flagsAt       = 8 // of a page: what kind it is
	countAt       = 10
	overflowAt    = 12
	branchFlag    = 1
	leafFlag      = 2
	metaSizeAt    = HeaderBytes + 8 // of a meta page: the bytes of a page
	metaRootAt    = HeaderBytes + 16
	metaTxidAt    = HeaderBytes + 48
	metaBytes     = HeaderBytes + 64
	minPageBytes  = 1 << 9
	maxPageBytes  = 1 << 20
	RevisionBytes = 8 // of a key in the bucket "key": its main revision
)

// ErrTooSmall means that the database has not enough keys.
var ErrTooSmall = errors.New("the database is too small for this damage")

// Page is a page with all that overflows it.
type Page []byte

// Keys are the pages of the bucket "key", in which etcd keeps all revisions of all keys.
type Keys struct {
	// Root is the top page.
	Root Page
	// Leaves are the pages with the records, sorted by revision.
	Leaves []Page
}

// Find returns the pages of the keys. They are parts of the data.
func Find(data []byte) (Keys, error) {
	f, root, err := open(data)
	if err != nil {
		return Keys{}, err
	}
	top, err := f.page(root)
	if err != nil {
		return Keys{}, err
	}
	for i := range top.count() {
		start, keySize, size := top.Element(i)
		if !top.isLeaf() || size < 16 || start+keySize+size > len(top) || string(top[start:start+keySize]) != "key" {
			continue
		}
		id := binary.LittleEndian.Uint64(top[start+keySize:])
		if id == 0 { // few keys have no page of their own
			return Keys{}, ErrTooSmall
		}
		keys := Keys{}
		if keys.Root, err = f.page(id); err == nil {
			keys.Leaves, err = f.leaves(keys.Root, 0)
		}
		return keys, err
	}
	return Keys{}, errors.New("the database has no bucket \"key\"")
}

type file struct {
	data []byte
	size uint64 // of a page
}

// open returns the page of the root bucket, from the newer meta page.
func open(data []byte) (f file, root uint64, err error) {
	if len(data) < metaBytes {
		return f, 0, ErrTooSmall
	}
	f = file{data: data, size: uint64(binary.LittleEndian.Uint32(data[metaSizeAt:]))}
	if f.size < minPageBytes || f.size > maxPageBytes || uint64(len(data)) < 2*f.size {
		return f, 0, ErrTooSmall
	}
	meta := data
	if second := data[f.size:]; binary.LittleEndian.Uint64(second[metaTxidAt:]) > binary.LittleEndian.Uint64(meta[metaTxidAt:]) {
		meta = second
	}
	return f, binary.LittleEndian.Uint64(meta[metaRootAt:]), nil
}

func (f file) page(id uint64) (Page, error) {
	pages := uint64(len(f.data)) / f.size
	if id >= pages {
		return nil, ErrTooSmall
	}
	begin := f.data[id*f.size:]
	more := uint64(binary.LittleEndian.Uint32(begin[overflowAt:]))
	if id+more >= pages {
		return nil, ErrTooSmall
	}
	return Page(begin[:(1+more)*f.size]), nil
}

// maxDepth is more than any tree has.
const maxDepth = 16

func (f file) leaves(p Page, depth int) (found []Page, err error) {
	if p.isLeaf() {
		return []Page{p}, nil
	}
	if !p.IsBranch() || depth > maxDepth {
		return nil, errors.New("the database is damaged")
	}
	for i := range p.count() {
		child, err := f.page(binary.LittleEndian.Uint64(p[HeaderBytes+i*ElementBytes+8:]))
		if err != nil {
			return nil, err
		}
		below, err := f.leaves(child, depth+1)
		if err != nil {
			return nil, err
		}
		found = append(found, below...)
	}
	return found, nil
}

func (p Page) isLeaf() bool { return binary.LittleEndian.Uint16(p[flagsAt:]) == leafFlag }

// IsBranch tells whether the page points to others.
func (p Page) IsBranch() bool { return binary.LittleEndian.Uint16(p[flagsAt:]) == branchFlag }

func (p Page) count() int {
	return min(int(binary.LittleEndian.Uint16(p[countAt:])), (len(p)-HeaderBytes)/ElementBytes)
}

// Element returns where the key of a leaf's element begins, and the sizes of key and value, which follow each other.
func (p Page) Element(i int) (start, keySize, valueSize int) {
	at := HeaderBytes + i*ElementBytes
	field := func(n int) int { return int(binary.LittleEndian.Uint32(p[at+4*n:])) }
	return at + field(1), field(2), field(3)
}

// changeFrom is the least size in bytes of a record that ChangeValue changes. In a shorter record the byte may belong to the key.
const changeFrom = 100

// ChangeValue changes a byte in the last long value of a leaf, which no check of the structure can see. It tells whether there was one.
func (p Page) ChangeValue() bool {
	for i := p.count() - 1; i >= 0; i-- {
		start, keySize, size := p.Element(i)
		if size >= changeFrom && start+keySize+size <= len(p) {
			p[start+keySize+size/2] ^= 0x20
			return true
		}
	}
	return false
}

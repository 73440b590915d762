// Package boltpage decodes the meta pages of an etcd database. It also locates the pages that hold the keys, so that faults and tests can
// corrupt them. bbolt has no API that exposes the contents of its pages.
package boltpage

import (
	"encoding/binary"
	"errors"

	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

// The parts of the bbolt file format that this package needs (go.etcd.io/bbolt/internal/common: page.go, bucket.go).
const (
	// HeaderBytes is the size of a page header.
	HeaderBytes = 16
	// ElementBytes is the size of each element header. The element headers follow the page header.
	ElementBytes = 16
	// RevisionBytes is the size of the main revision, with which each key in etcd's "key" bucket starts.
	RevisionBytes = 8

	// Offsets in a page header.
	flagsOffset    = 8
	countOffset    = 10
	overflowOffset = 12

	// Page types, stored at flagsOffset.
	branchFlag = 1
	leafFlag   = 2

	// branchChildOffset is the offset of the child's page ID in a branch element.
	branchChildOffset = 8
	// bucketHeaderBytes is the size of the header with which a bucket's value starts. Its first field is the ID of the root page.
	bucketHeaderBytes = 16

	// Offsets in a leaf element.
	leafPositionOffset  = 4 // the key's position, relative to the element
	leafKeySizeOffset   = 8
	leafValueSizeOffset = 12

	minPageBytes = 1 << 9
	maxPageBytes = 1 << 20
)

// ErrTooSmall indicates that the database has too few keys for the requested corruption.
var ErrTooSmall = errors.New("the database is too small to inject the requested corruption")

// Page is a page together with its overflow pages.
type Page []byte

// Keys holds the pages of the "key" bucket, in which etcd stores all revisions of all keys.
type Keys struct {
	// Root is the bucket's root page.
	Root Page
	// Leaves are the leaf pages, in revision order.
	Leaves []Page

	isInline bool // the bucket is so small that its only leaf is stored inside its parent's page
}

// Find returns the pages of the "key" bucket in a database file. The pages are slices of data, so changing them changes data. It
// returns ErrTooSmall if the bucket has no pages of its own.
func Find(data []byte) (Keys, error) {
	keys, err := find(data)
	if keys.isInline {
		return Keys{}, ErrTooSmall
	}
	return keys, err
}

// FindLeaves is like Find, but returns only the leaves, and accepts a bucket of any size.
func FindLeaves(data []byte) ([]Page, error) {
	keys, err := find(data)
	return keys.Leaves, err
}

func find(data []byte) (Keys, error) {
	f, root, err := open(data)
	if err != nil {
		return Keys{}, err
	}
	buckets, err := f.page(root)
	if err != nil {
		return Keys{}, err
	}
	for i := range buckets.count() {
		start, keySize, size := buckets.Element(i)
		isBucket := buckets.isLeaf() && size >= bucketHeaderBytes && start+keySize+size <= len(buckets)
		if !isBucket || string(buckets[start:start+keySize]) != "key" {
			continue
		}
		id := binary.LittleEndian.Uint64(buckets[start+keySize:])
		if id == 0 {
			if size < bucketHeaderBytes+HeaderBytes {
				return Keys{}, ErrTooSmall
			}
			leaf := buckets[start+keySize+bucketHeaderBytes : start+keySize+size]
			return Keys{Root: leaf, Leaves: []Page{leaf}, isInline: true}, nil
		}
		keys := Keys{}
		if keys.Root, err = f.page(id); err == nil {
			keys.Leaves, err = f.leaves(keys.Root, 0)
		}
		return keys, err
	}
	return Keys{}, errors.New(`the database has no "key" bucket`)
}

// file is the content of a bbolt database file.
type file struct {
	data     []byte
	pageSize uint64 // in bytes
}

// open returns the file and the ID of the root bucket's page, according to the newer of the two meta pages.
func open(data []byte) (f file, root uint64, err error) {
	meta := ParseMeta(data, 0)
	f = file{data: data, pageSize: uint64(meta.PageSize)}
	if f.pageSize < minPageBytes || f.pageSize > maxPageBytes || uint64(len(data)) < 2*f.pageSize {
		return f, 0, ErrTooSmall
	}
	if second := ParseMeta(data, int(f.pageSize)); second.Transaction > meta.Transaction {
		meta = second
	}
	return f, meta.Root, nil
}

func (f file) page(id uint64) (Page, error) {
	pages := uint64(len(f.data)) / f.pageSize
	if id >= pages {
		return nil, ErrTooSmall
	}
	rest := f.data[id*f.pageSize:]
	overflow := uint64(binary.LittleEndian.Uint32(rest[overflowOffset:]))
	if id+overflow >= pages {
		return nil, ErrTooSmall
	}
	return Page(rest[:(1+overflow)*f.pageSize]), nil
}

// maxDepth exceeds the depth of any valid tree. It stops the traversal if pages form a cycle.
const maxDepth = 16

// leaves returns the leaf pages of the tree whose root is p, in key order. depth is the number of pages above p.
func (f file) leaves(p Page, depth int) (pages []Page, err error) {
	if p.isLeaf() {
		return []Page{p}, nil
	}
	if !p.IsBranch() || depth > maxDepth {
		return nil, errors.New("the database is corrupt")
	}
	for i := range p.count() {
		child, err := f.page(binary.LittleEndian.Uint64(p[HeaderBytes+i*ElementBytes+branchChildOffset:]))
		if err != nil {
			return nil, err
		}
		childLeaves, err := f.leaves(child, depth+1)
		if err != nil {
			return nil, err
		}
		pages = append(pages, childLeaves...)
	}
	return pages, nil
}

func (p Page) isLeaf() bool { return binary.LittleEndian.Uint16(p[flagsOffset:]) == leafFlag }

// IsBranch reports whether p is a branch page.
func (p Page) IsBranch() bool { return binary.LittleEndian.Uint16(p[flagsOffset:]) == branchFlag }

func (p Page) count() int {
	return min(int(binary.LittleEndian.Uint16(p[countOffset:])), (len(p)-HeaderBytes)/ElementBytes)
}

// Element returns the offset of the i-th key in a leaf page, and the sizes of the key and its value. The value follows the key.
func (p Page) Element(i int) (start, keySize, valueSize int) {
	element := HeaderBytes + i*ElementBytes
	field := func(offset int) int { return int(binary.LittleEndian.Uint32(p[element+offset:])) }
	return element + field(leafPositionOffset), field(leafKeySizeOffset), field(leafValueSizeOffset)
}

// minChangedBytes is the size of the smallest record that ChangeValue modifies.
const minChangedBytes = 87

// valueField is the number of the field Value in mvccpb.KeyValue, which is the type of each record.
const valueField = 5

// ChangeValue flips a bit in the value of the last sufficiently long record in a leaf page, and reports whether there was one. No
// structural check can detect the change.
func (p Page) ChangeValue() bool {
	for i := p.count() - 1; i >= 0; i-- {
		start, keySize, size := p.Element(i)
		if size < minChangedBytes || start+keySize+size > len(p) {
			continue
		}
		if value := protofield.First(p[start+keySize:][:size], valueField).Bytes; len(value) > 0 {
			value[len(value)/2] ^= 0x20
			return true
		}
	}
	return false
}

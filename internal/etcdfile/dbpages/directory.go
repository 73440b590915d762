package dbpages

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
	"github.com/etcd-drill/etcd-drill/internal/sys/protofield"
)

const (
	// bucketHeaderBytes is the size of the header of a bucket's value. It starts with the ID of the bucket's root page, which is 0 if the
	// content follows inline.
	bucketHeaderBytes = 16
	// maxNames exceeds the number of etcd's buckets, and the number of keys in its bucket "meta".
	maxNames = 64
)

// Directory is one version of bbolt's root bucket, which lists etcd's buckets. Every transaction writes a new one. The pages to which it
// refers may be from other transactions.
type Directory struct {
	File *File
	Page PageID
	// KeyRoot is the root of the bucket "key". It is 0 if that bucket is small enough to be stored inline.
	KeyRoot PageID
	// Index and Term identify the last applied Raft entry. Either is 0 if it is not recorded.
	Index, Term uint64
	// Compaction is the revision of the last compaction that has started, or 0.
	Compaction int64
	// Compacted is the revision of the last compaction that has finished, or 0.
	Compacted int64

	buckets []element
}

// Directories returns every directory that has a Raft index, whether it is in use or free, in the order of the file.
func (f *File) Directories() (all []*Directory) {
	for i := range f.pages {
		if d := f.directory(&f.pages[i]); d != nil && d.Index > 0 {
			all = append(all, d)
		}
	}
	return all
}

// Current returns the directory that bbolt would use. It returns nil if both meta pages are corrupt, or if the newer one refers to a page
// that is not an intact directory of etcd.
func (f *File) Current() *Directory {
	newest := boltpage.ParseMeta(f.data, 0)
	if second := boltpage.ParseMeta(f.data, f.PageSize); second.IsIntact && (!newest.IsIntact || second.Transaction > newest.Transaction) {
		newest = second
	}
	if !newest.IsIntact {
		return nil
	}
	return f.directory(f.find(PageID(newest.Root)))
}

func (f *File) directory(p *page) *Directory {
	buckets, ok := f.collect(nil, f.otherNode(p), maxHeight, maxNames)
	if !ok {
		return nil
	}
	for _, e := range buckets {
		if !e.isBucket || len(e.value) < bucketHeaderBytes {
			return nil
		}
	}
	d := &Directory{File: f, Page: p.id, buckets: buckets}
	settings, ok := d.read("meta", maxNames)
	if !ok || d.value("key") == nil {
		return nil
	}
	d.KeyRoot = PageID(binary.LittleEndian.Uint64(d.value("key")))
	for _, e := range settings {
		switch name := string(e.Key); {
		case name == "consistent_index" && len(e.Value) == 8:
			d.Index = binary.BigEndian.Uint64(e.Value)
		case name == "term" && len(e.Value) == 8:
			d.Term = binary.BigEndian.Uint64(e.Value)
		case name == "scheduledCompactRev", name == "finishedCompactRev":
			at, _ := ParseRevision(e.Value) // an invalid value counts as no compaction
			d.Compaction = max(d.Compaction, at.Main)
			if name == "finishedCompactRev" {
				d.Compacted = at.Main
			}
		}
	}
	return d
}

// Names returns the names of the buckets in order, including "key".
func (d *Directory) Names() (names []string) {
	for _, e := range d.buckets {
		names = append(names, string(e.key))
	}
	return names
}

func (d *Directory) value(name string) []byte {
	for _, e := range d.buckets {
		if string(e.key) == name {
			return e.value
		}
	}
	return nil
}

// HasOwnPage reports whether a bucket is stored outside the directory, so that its content may be from a different transaction.
func (d *Directory) HasOwnPage(name string) bool {
	value := d.value(name)
	return value != nil && binary.LittleEndian.Uint64(value) != 0
}

// Bucket returns a bucket's content in order. ok is false if the bucket does not exist, or if one of its pages is lost or evidently belongs
// to a different bucket. It can read the bucket "key" only if KeyRoot is 0.
func (d *Directory) Bucket(name string) (_ []Pair, ok bool) { return d.read(name, math.MaxInt) }

// InlineRecords returns the records of a directory whose KeyRoot is 0. ok is false if they are corrupt.
func (d *Directory) InlineRecords() (records []Record, ok bool) {
	pairs, ok := d.Bucket("key")
	for _, pair := range pairs {
		r, isValid := parseRecord(element{key: pair.Key, value: pair.Value})
		if !isValid {
			return nil, false
		}
		records = append(records, r)
	}
	return records, ok
}

func (d *Directory) read(name string, limit int) (pairs []Pair, ok bool) {
	value := d.value(name)
	if value == nil {
		return nil, false
	}
	top := node(value[bucketHeaderBytes:])
	if d.HasOwnPage(name) {
		top = d.File.otherNode(d.File.find(PageID(binary.LittleEndian.Uint64(value))))
	}
	elements, ok := d.File.collect(nil, top, maxHeight, limit)
	for _, e := range elements {
		if !belongsTo(name, e) {
			return nil, false
		}
		pairs = append(pairs, Pair{Key: e.key, Value: e.value})
	}
	return pairs, ok
}

// otherNode returns the content of an intact page that does not belong to the bucket "key", or nil.
func (f *File) otherNode(p *page) node {
	if p == nil || !p.isIntact || p.hasRevisions {
		return nil
	}
	return f.node(p)
}

// collect appends the leaf elements below a node. It fails if a page does not fit, or at more than limit elements. Because the keys must
// ascend, it fails as soon as it reaches a leaf for the second time.
func (f *File) collect(all []element, n node, height, limit int) (_ []element, ok bool) {
	isTreePage := len(n) >= headerBytes && (n.flags() == branchFlag || n.flags() == leafFlag)
	if !isTreePage || height < 0 {
		return nil, false
	}
	count := 0
	for e := range n.elements() {
		count++
		start := len(all)
		if start >= limit || start > 0 && bytes.Compare(all[start-1].key, e.key) >= 0 {
			return nil, false
		}
		if n.flags() == leafFlag {
			all = append(all, e)
			continue
		}
		all, ok = f.collect(all, f.otherNode(f.find(e.child)), height-1, limit)
		if !ok || len(all) == start || !bytes.Equal(all[start].key, e.key) {
			return nil, false
		}
	}
	if count != n.count() {
		return nil, false
	}
	return all, true
}

// belongsTo reports whether an element has the format of a bucket's elements (server/storage/schema). bbolt does not record to which bucket
// a page belongs.
func belongsTo(bucket string, e element) bool {
	if e.isBucket {
		return false
	}
	switch bucket {
	case "lease":
		return len(e.key) == 8 && binary.BigEndian.Uint64(e.key) == protofield.First(e.value, 1).Varint
	case "authUsers", "authRoles":
		return bytes.Equal(e.key, protofield.First(e.value, 1).Bytes)
	case "members":
		return bytes.HasPrefix(e.value, []byte("{"))
	}
	return true
}

// Leases returns the elements of every page that has the format of the bucket "lease", whether it is in use or free. It omits the leases
// that are stored inline in a directory.
func (f *File) Leases() iter.Seq[Pair] {
	return func(yield func(Pair) bool) {
		for i := range f.pages {
			n := f.otherNode(&f.pages[i])
			if n == nil || n.flags() != leafFlag {
				continue
			}
			for e := range n.elements() {
				if belongsTo("lease", e) && !yield(Pair{Key: e.key, Value: e.value}) {
					return
				}
			}
		}
	}
}

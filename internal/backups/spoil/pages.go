package spoil

import (
	"encoding/binary"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/etcdfile/boltpage"
)

// modifyKeyPages returns a function that modifies the pages of the "key" bucket. The bucket must span several pages.
func modifyKeyPages(change func(boltpage.Keys)) func([]byte) ([]byte, error) {
	return func(data []byte) ([]byte, error) {
		keys, err := boltpage.Find(data)
		if err != nil {
			return nil, err
		}
		if !keys.Root.IsBranch() {
			return nil, boltpage.ErrTooSmall
		}
		change(keys)
		return data, nil
	}
}

// zeroBranchPage clears the header of a branch page.
func zeroBranchPage(keys boltpage.Keys) { clear(keys.Root[:boltpage.HeaderBytes]) }

// corruptBranchPointer makes a branch page point beyond the end of the database.
func corruptBranchPointer(keys boltpage.Keys) {
	const pageIDOffset = 8 // in a branch element, after the key's position and size
	binary.LittleEndian.PutUint64(keys.Root[boltpage.HeaderBytes+pageIDOffset:], 1<<30)
}

// corruptLeafOffset points the first key of a leaf far outside the file, so that a reader accesses unmapped memory.
func corruptLeafOffset(keys boltpage.Keys) {
	const positionOffset = 4 // in a leaf element, after the flags
	binary.LittleEndian.PutUint32(keys.Leaves[0][boltpage.HeaderBytes+positionOffset:], 0x7ffffff0)
}

// misplaceKey sets the revision of a leaf's second key to 0, which breaks the key order.
func misplaceKey(keys boltpage.Keys) {
	second, _, _ := keys.Leaves[0].Element(1)
	clear(keys.Leaves[0][second : second+boltpage.RevisionBytes])
}

// flipValue changes one byte of a value, which structural checks cannot detect.
func flipValue(data []byte) ([]byte, error) {
	keys, err := boltpage.Find(data)
	if err == nil && !slices.ContainsFunc(keys.Leaves, boltpage.Page.ChangeValue) {
		err = boltpage.ErrTooSmall
	}
	return data, err
}

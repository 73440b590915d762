package spoil

import (
	"encoding/binary"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/sys/boltpage"
)

// inKeys changes the pages of the bucket "key", which must be several.
func inKeys(change func(boltpage.Keys)) func([]byte) ([]byte, error) {
	return func(d []byte) ([]byte, error) {
		keys, err := boltpage.Find(d)
		if err != nil {
			return nil, err
		}
		if !keys.Root.IsBranch() {
			return nil, boltpage.ErrTooSmall
		}
		change(keys)
		return d, nil
	}
}

// zeroInnerPage clears the header of a branch page.
func zeroInnerPage(keys boltpage.Keys) { clear(keys.Root[:boltpage.HeaderBytes]) }

// misleadInnerPage makes a branch page point behind the end of the database.
func misleadInnerPage(keys boltpage.Keys) {
	binary.LittleEndian.PutUint64(keys.Root[boltpage.HeaderBytes+8:], 1<<30)
}

// misleadLeaf moves the first key of a leaf far outside of the file: a reader touches memory that is not there.
func misleadLeaf(keys boltpage.Keys) {
	binary.LittleEndian.PutUint32(keys.Leaves[0][boltpage.HeaderBytes+4:], 0x7ffffff0)
}

// misplaceKey makes the second key of a leaf the lowest of all: its revision is then 0.
func misplaceKey(keys boltpage.Keys) {
	second, _, _ := keys.Leaves[0].Element(1)
	clear(keys.Leaves[0][second : second+boltpage.RevisionBytes])
}

// flipValue changes one byte of a value, which no check of the structure can see.
func flipValue(d []byte) ([]byte, error) {
	keys, err := boltpage.Find(d)
	if err == nil && !slices.ContainsFunc(keys.Leaves, boltpage.Page.ChangeValue) {
		err = boltpage.ErrTooSmall
	}
	return d, err
}

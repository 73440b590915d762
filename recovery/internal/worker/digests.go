package worker

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"os"

	bolt "go.etcd.io/bbolt"
)

// writeDigests writes a RecordDigest for every record to a new file, in revision order.
func writeDigests(tx *bolt.Tx, path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(file)
	sum := sha256.New()
	err = forEachRecord(tx, func(r rawRecord) error {
		sum.Reset()
		sum.Write(r.bucketKey)
		sum.Write(r.bucketValue)
		var digest RecordDigest
		copy(digest[:RevisionBytes], r.bucketKey)
		sum.Sum(digest[:RevisionBytes]) // appends to the revision, which fills the rest of digest
		_, err := out.Write(digest[:])
		return err
	})
	return errors.Join(err, out.Flush(), file.Close())
}

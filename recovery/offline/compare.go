package offline

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/internal/worker"
)

// Digested is a checked backup together with the path of the digest file that WithDigests wrote for it.
type Digested struct {
	Source  recovery.Source
	Digests string
}

// Common describes the history that two backups share.
type Common struct {
	// Until is the last revision at which both backups have the same record, or 0 if they have no record in common.
	Until int64 `json:"until"`
	// Differs is the first revision at which their records differ, or 0 if they never differ.
	Differs int64 `json:"differs,omitempty"`
	// Records is the number of identical records before the first difference.
	Records int64 `json:"records,omitempty"`
}

// OneHistory reports whether the backups have at least one record in common and no records that differ.
func (c Common) OneHistory() bool { return c.Until > 0 && c.Differs == 0 }

// SameOrigin reports whether both backups come from the same cluster. records is the number of records in the older backup. A few common
// records are not enough, because two clusters may start with the same writes.
func (c Common) SameOrigin(records int64) bool {
	return c.Records >= worker.SameOrigin || c.Records > 0 && 2*c.Records >= records
}

// Compare compares the records of two backups up to the lower restore point, and stops at the first difference. A record that is missing
// from one backup counts as a difference unless a compaction could have removed it. A compaction does not account for revisions that a bump
// skipped.
func Compare(a, b Digested) (common Common, err error) {
	err = compareRecords(a, b, func(revision int64, same bool) bool {
		if !same {
			common.Differs = revision
			return false
		}
		common.Until = revision
		common.Records++
		return true
	})
	if err != nil {
		return Common{}, err
	}
	return common, nil
}

// Difference counts the records that differ between two backups.
type Difference = worker.Difference

// Difference compares the same records as Compare, but continues after the first difference.
func (d Digested) Difference(other Digested) (found Difference, err error) {
	err = compareRecords(d, other, func(revision int64, same bool) bool {
		found.Count(revision, same)
		return true
	})
	return found, err
}

// compareRecords calls visit for each record that both backups must contain, until visit returns false.
func compareRecords(a, b Digested, visit func(revision int64, same bool) (more bool)) error {
	var readers [2]digestReader
	for i, backup := range []Digested{a, b} {
		file, err := os.Open(backup.Digests)
		if err != nil {
			return fmt.Errorf("compare backups: %w", err)
		}
		defer file.Close() //nolint:errcheck // read-only file
		readers[i] = digestReader{in: bufio.NewReader(file), source: backup.Source}
		if err := readers[i].next(); err != nil {
			return err
		}
	}
	x := &readers[0]
	y := &readers[1]
	for end := min(a.Source.RestorePoint, b.Source.RestorePoint); min(x.revision(), y.revision()) <= end; {
		order := bytes.Compare(x.record[:worker.RevisionBytes], y.record[:worker.RevisionBytes])
		explained := order < 0 && y.mayLack(x.revision()) || order > 0 && x.mayLack(y.revision())
		if !explained && !visit(min(x.revision(), y.revision()), x.record == y.record) {
			return nil
		}
		if order <= 0 {
			if err := x.next(); err != nil {
				return err
			}
		}
		if order >= 0 {
			if err := y.next(); err != nil {
				return err
			}
		}
	}
	return nil
}

// RevisionsBetween returns the number of revisions by which newer is ahead of older, excluding revisions that a bump skipped.
func RevisionsBetween(older, newer recovery.Source) int64 {
	between := newer.RestorePoint - older.RestorePoint
	if older.RestorePoint < newer.BumpedTo {
		between -= newer.BumpedTo - max(worker.LastBeforeBump(newer.BumpedFrom, newer.BumpedTo), older.RestorePoint)
	}
	return between
}

// digestReader reads a backup's record digests in revision order.
type digestReader struct {
	in     io.Reader
	source recovery.Source
	record worker.RecordDigest
}

// mayLack reports whether a compaction could have removed the record at the given revision from the backup.
func (d *digestReader) mayLack(revision int64) bool {
	s := d.source
	skipped := revision < s.BumpedTo && revision > worker.LastBeforeBump(s.BumpedFrom, s.BumpedTo)
	return revision <= s.Compacted && !skipped
}

func (d *digestReader) revision() int64 { return int64(binary.BigEndian.Uint64(d.record[:])) }

// next reads the next digest. At the end of the file, it sets the revision to math.MaxInt64.
func (d *digestReader) next() error {
	_, err := io.ReadFull(d.in, d.record[:])
	if errors.Is(err, io.EOF) {
		binary.BigEndian.PutUint64(d.record[:], math.MaxInt64)
		return nil
	}
	if err != nil {
		return fmt.Errorf("compare backups: %w", err)
	}
	return nil
}

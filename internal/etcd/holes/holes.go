// Package holes remembers which snapshots were recovered from a corrupt database without some of their keys.
//
// Such a snapshot is valid and has a checksum, so nothing in it shows the loss. The record is kept in the user's state directory under the
// snapshot's SHA-256 digest, which survives a copy or a new name.
package holes

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dustin/go-humanize/english"
	"github.com/google/renameio/v2"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// Range is a range of revisions, including both ends. A key whose last write was in the range may be missing.
type Range struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Describe returns a clause such as "the keys that were last written at revisions 2 to 6 are missing".
func Describe(ranges []Range) string {
	var words []string
	for _, r := range ranges {
		if r.From == r.To {
			words = append(words, fmt.Sprint(r.From))
		} else {
			words = append(words, fmt.Sprintf("%d to %d", r.From, r.To))
		}
	}
	noun := "revisions"
	if len(ranges) == 1 && ranges[0].From == ranges[0].To {
		noun = "revision"
	}
	return fmt.Sprintf("the keys that were last written at %s %s are missing", noun, english.WordSeries(words, "and"))
}

func recordPath(stateDir, sha256 string) string {
	return filepath.Join(stateDir, "holes", sha256+".json")
}

// Record atomically stores the holes of the snapshot with a hexadecimal digest.
func Record(stateDir, sha256 string, ranges []Range) error {
	if stateDir == "" {
		return errors.New("there is no state directory")
	}
	path := recordPath(stateDir, sha256)
	content, err := json.Marshal(ranges)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return renameio.WriteFile(path, content, 0o600, renameio.WithTempDir(filepath.Dir(path)))
}

// Find returns the holes of the snapshot with a hexadecimal digest, or nil if none are recorded or the state directory is inaccessible.
// An error means that a record exists, so the snapshot has holes, but that the record cannot be read.
func Find(stateDir, sha256 string) (ranges []Range, err error) {
	path := recordPath(stateDir, sha256)
	if _, err := os.Lstat(path); err != nil || stateDir == "" {
		return nil, nil //nolint:nilerr // most users have no record, and some have no state directory
	}
	content, err := bounded.ReadFile(path, bounded.Record)
	if err == nil {
		err = json.Unmarshal(content, &ranges)
	}
	if err == nil && len(ranges) == 0 {
		err = fs.ErrInvalid
	}
	if err != nil {
		return nil, fmt.Errorf("this snapshot lacks keys, but %s, which lists their revisions, cannot be read: %w", path, err)
	}
	return ranges, nil
}

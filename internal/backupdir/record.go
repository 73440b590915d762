package backupdir

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// Source identifies the cluster from which a backup was taken.
type Source struct {
	Cluster identity.ClusterID `json:"cluster"`
	// Host is set if the cluster has only loopback addresses. Such clusters have the same ID on every host.
	Host string `json:"host,omitempty"`
}

// Backup describes a verified snapshot.
type Backup struct {
	Source   Source    `json:"source"`
	Time     time.Time `json:"time"`
	Revision int64     `json:"revision"`
	Members  int       `json:"members"`
	// Keys is the number of keys without Kubernetes events, which is how release 0.6.0 counts them.
	Keys int64 `json:"keys"`
	// Unleased also excludes the keys that have a lease. It is nil for a backup that 0.6.0 wrote.
	Unleased *int64 `json:"unleasedKeys,omitempty"`
}

// kind is the suffix of a record's name. Release 0.6.0 takes every JSON file for the record of a verified backup.
type kind string

const (
	verified   kind = ".json"
	unverified kind = ".unverified"
)

// record is what the directory remembers about a file. For an unverified snapshot, Backup has only the source and the time.
type record struct {
	Backup
	// Sequence orders the files of one source and kind, because the clock may be wrong.
	Sequence int64  `json:"sequence"`
	Checksum []byte `json:"checksum"`
	Uploaded bool   `json:"uploaded,omitempty"`
	// KeysAfter is the number of keys in the next backup if that is far lower, and nil otherwise.
	KeysAfter *int64 `json:"keysAfter,omitempty"`
	// Failed is set if the snapshot failed its verification. Follows is then the Sequence of the last verified backup before it.
	Failed  bool  `json:"failed,omitempty"`
	Follows int64 `json:"follows,omitempty"`

	kind kind
	path string // of the file
}

// records is a list of records, newest first.
type records []record

func (list records) of(source Source) records {
	return slices.DeleteFunc(slices.Clone(list), func(r record) bool { return r.Source != source })
}

// lastSequence returns the Sequence of the newest record, or 0.
func (list records) lastSequence() int64 {
	if len(list) == 0 {
		return 0
	}
	return list[0].Sequence
}

func (d *Dir) recordPath(r record) string {
	return filepath.Join(d.path, stateDir, filepath.Base(r.path)+string(r.kind))
}

// records returns the records of a kind that still describe their files. It removes those whose files are gone.
func (d *Dir) records(kind kind) (list records, err error) {
	entries, err := os.ReadDir(filepath.Join(d.path, stateDir))
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		name, isRecord := strings.CutSuffix(entry.Name(), string(kind))
		if !isRecord {
			continue
		}
		r := record{kind: kind, path: filepath.Join(d.path, name)}
		info, err := os.Lstat(r.path)
		if errors.Is(err, fs.ErrNotExist) {
			if err := d.remove(d.recordPath(r)); err != nil {
				return nil, err
			}
		}
		// A backup whose file or record cannot be read is left alone, and does not count as one that is kept.
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		text, _ := os.ReadFile(d.recordPath(r))
		if checksum, err := readChecksum(r.path); err == nil && json.Unmarshal(text, &r) == nil && bytes.Equal(checksum, r.Checksum) {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b record) int { return cmp.Compare(b.Sequence, a.Sequence) })
	return list, nil
}

// write replaces a record atomically.
func (d *Dir) write(path string, r record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	temp := filepath.Join(d.path, stateDir, "record.part")
	if err := os.WriteFile(temp, text, 0o600); err != nil {
		return err
	}
	return d.rename(temp, path)
}

// Last returns the most recent verified backup of a source, or the zero value.
func (d *Dir) Last(source Source) (Backup, error) {
	list, err := d.records(verified)
	if list = list.of(source); len(list) == 0 {
		return Backup{}, err
	}
	return list[0].Backup, nil
}

// MarkUploaded records that a verified backup has been uploaded.
func (d *Dir) MarkUploaded(path string) error {
	list, err := d.records(verified)
	for _, r := range list {
		if r.path == path { // the upload command may have moved it
			r.Uploaded = true
			return d.write(d.recordPath(r), r)
		}
	}
	return err
}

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
	// Keys is the number of keys that are not expected to expire.
	Keys int64 `json:"keys"`
}

// record is what the directory remembers about a backup.
type record struct {
	Backup
	// Sequence orders the backups of one source, because the clock may be wrong.
	Sequence int64  `json:"sequence"`
	Checksum []byte `json:"checksum"`
	// KeysAfter is the number of keys in the next backup if that is far lower, and nil otherwise.
	KeysAfter *int64 `json:"keysAfter,omitempty"`

	path string // of the backup
}

// records is a list of records, newest first.
type records []record

func (list records) of(source Source) records {
	return slices.DeleteFunc(slices.Clone(list), func(r record) bool { return r.Source != source })
}

const recordSuffix = ".json"

func (d *Dir) recordPath(backup string) string {
	return filepath.Join(d.path, stateDir, filepath.Base(backup)+recordSuffix)
}

// records returns the records that still describe their files. It removes those whose files are gone.
func (d *Dir) records() (list records, err error) {
	entries, err := os.ReadDir(filepath.Join(d.path, stateDir))
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		name, isRecord := strings.CutSuffix(entry.Name(), recordSuffix)
		if !isRecord {
			continue
		}
		r := record{path: filepath.Join(d.path, name)}
		info, err := os.Lstat(r.path)
		if errors.Is(err, fs.ErrNotExist) {
			if err := d.remove(d.recordPath(name)); err != nil {
				return nil, err
			}
		}
		// A backup whose file or record cannot be read is left alone, and does not count as one that is kept.
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		text, _ := os.ReadFile(d.recordPath(name))
		if checksum, err := readChecksum(r.path); err == nil && json.Unmarshal(text, &r) == nil && bytes.Equal(checksum, r.Checksum) {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b record) int { return cmp.Compare(b.Sequence, a.Sequence) })
	return list, nil
}

// write replaces a record atomically.
func (d *Dir) write(r record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	temp := filepath.Join(d.path, stateDir, "record.part")
	if err := os.WriteFile(temp, text, 0o600); err != nil {
		return err
	}
	return d.rename(temp, d.recordPath(r.path))
}

// Last returns the most recent verified backup of a source, or the zero value.
func (d *Dir) Last(source Source) (Backup, error) {
	list, err := d.records()
	if list = list.of(source); len(list) == 0 {
		return Backup{}, err
	}
	return list[0].Backup, nil
}

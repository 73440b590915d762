package harness

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"
	"testing"
)

func TestCheckWAL(t *testing.T) {
	dataDir := "--data-dir=/disk/data"
	walDir := "--wal-dir=/disk/data/" + WALName
	for name, c := range map[string]struct {
		log   string // relative to the data directory; empty for none
		flags []string
		hint  string // expected substring of the error; empty if no error is expected
	}{
		"default":                        {defaultWALDir, []string{dataDir}, ""},
		"separate":                       {WALName, []string{dataDir, walDir}, ""},
		"separate, relative path":        {WALName, []string{"--data-dir=data", "--wal-dir=data/" + WALName}, ""},
		"default, explicit flag":         {defaultWALDir, []string{dataDir, "--wal-dir=/disk/data/member/wal"}, ""},
		"separate, flag missing":         {WALName, []string{dataDir}, `found it in "` + WALName},
		"default, flag points elsewhere": {defaultWALDir, []string{dataDir, walDir}, `found it in "` + defaultWALDir},
		"flag overridden":                {WALName, []string{dataDir, walDir, "--wal-dir=/disk/other"}, `found it in "` + WALName},
		"none":                           {"", []string{dataDir}, "Restore the member first"},
	} {
		t.Run(name, func(t *testing.T) {
			disk := singleFileDisk{path.Join(c.log, firstSegment)}
			if c.log == "" {
				disk.file = ""
			}
			err := checkWAL(t.Context(), disk, c.flags)
			if c.hint == "" {
				if err != nil {
					t.Errorf("got %v, want no error", err)
				}
				return
			}
			if !errors.Is(err, ErrNoLog) || !strings.Contains(err.Error(), c.hint) {
				t.Errorf("got %v, want ErrNoLog with %q", err, c.hint)
			}
		})
	}
}

func TestCheckWALReportsAnUnreadableDisk(t *testing.T) {
	err := checkWAL(t.Context(), unreadableDisk{}, []string{"--data-dir=/disk/data"})
	if !errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, ErrNoLog) {
		t.Errorf("got %v, want the disk's error instead of ErrNoLog", err)
	}
}

// unreadableDisk is a Disk whose connection is lost.
type unreadableDisk struct{ Disk }

func (unreadableDisk) Fetch(context.Context, string, io.Writer) error { return io.ErrUnexpectedEOF }

// singleFileDisk is a Disk that contains one file, or none if file is empty.
type singleFileDisk struct{ file string }

func (d singleFileDisk) Fetch(_ context.Context, path string, w io.Writer) error {
	if d.file == "" || path != d.file {
		return fs.ErrNotExist
	}
	_, err := w.Write([]byte("log"))
	return err
}

func (singleFileDisk) Put(context.Context, string, string) error { return errors.ErrUnsupported }
func (singleFileDisk) Run(context.Context, Command) error        { return errors.ErrUnsupported }
func (singleFileDisk) CopyTo(context.Context, Disk) error        { return errors.ErrUnsupported }
func (singleFileDisk) Erase(context.Context) error               { return errors.ErrUnsupported }

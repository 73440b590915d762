package ownrecovery

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRestored returns a request whose data directory has etcd's files, but no data.
func newRestored(t *testing.T) RestoreRequest {
	t.Helper()
	request := RestoreRequest{Name: "m1", DataDir: filepath.Join(t.TempDir(), "data")}
	for _, name := range []string{databasePath, "member/snap/1.snap", "member/wal/0.wal"} {
		path := filepath.Join(request.DataDir, name)
		check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		check(t, os.WriteFile(path, nil, 0o600))
	}
	return request
}

// failsWith reports whether Examine fails the request's directory with the given text.
func failsWith(t *testing.T, request RestoreRequest, text string) bool {
	t.Helper()
	_, err := Examine(t.Context(), offline.Worker{}, "restore.sh", []RestoreRequest{request})
	return outcome(err) == "FAILED" && strings.Contains(err.Error(), text)
}

func TestFilesThatTheirOwnerCannotUseFail(t *testing.T) {
	for _, c := range []struct {
		name   string
		mode   fs.FileMode
		usable bool
	}{
		{name: ".", mode: 0o500},
		{name: "member", mode: 0o600},
		{name: "member/snap", mode: 0o500},
		{name: "member/wal", mode: 0o577},
		{name: "member/wal/0.wal", mode: 0o400},
		{name: databasePath, mode: 0o444},
		{name: databasePath, mode: 0o644, usable: true},
		{name: "member/snap/1.snap", mode: 0o200},
		{name: "member/snap/1.snap", mode: 0o400, usable: true},
	} {
		request := newRestored(t)
		path := filepath.Join(request.DataDir, c.name)
		check(t, os.Chmod(path, c.mode))
		if failsWith(t, request, "has the mode") == c.usable {
			t.Errorf("%s with the mode %o: got usable = %t", c.name, c.mode, !c.usable)
		}
		check(t, os.Chmod(path, 0o700))
	}
}

func TestADatabaseThatRemainsOpenFails(t *testing.T) {
	for closedAfter, fails := range map[time.Duration]bool{time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			request := newRestored(t)
			db, err := bolt.Open(filepath.Join(request.DataDir, databasePath), 0o600, nil)
			check(t, err)
			defer db.Close() //nolint:errcheck // it has no data
			defer time.AfterFunc(closedAfter, func() { _ = db.Close() }).Stop()
			if failsWith(t, request, "is still locked") != fails {
				t.Errorf("closed after %s: got FAILED = %t", closedAfter, !fails)
			}
		})
	}
}

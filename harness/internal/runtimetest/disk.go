package runtimetest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

const (
	backendPath = "member/snap/db"
	// firstWALPath is the first WAL segment (server/storage/wal, walName(0, 0)).
	firstWALPath = "member/wal/0000000000000000-0000000000000000.wal"
)

// testDisk checks Fetch, CopyTo and Erase.
func testDisk(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.single()
	m.put("key", "original")
	m.stop(harness.Terminate)

	if db := m.fetch(backendPath); len(db) == 0 {
		t.Error("the database file is empty")
	}
	// Fetch must fail for all of these paths, but may report fs.ErrNotExist only for those that are valid and missing.
	for path, missing := range map[string]bool{
		"member/snap/none":                 true,
		"none/at/all":                      true,
		"../data/" + backendPath:           false,
		"member/../../data/" + backendPath: false,
		"/etc/passwd":                      false,
		"":                                 false,
		"member":                           false,
	} {
		var content bytes.Buffer
		err := m.Disk().Fetch(f.ctx, path, &content)
		if err == nil || content.Len() > 0 || errors.Is(err, fs.ErrNotExist) != missing {
			t.Errorf("fetching %q gave %d bytes and %v; want fs.ErrNotExist: %t", path, content.Len(), err, missing)
		}
	}

	copied := f.disk("copy")
	must(t, m.Disk().CopyTo(f.ctx, copied))
	wantError(t, "copying to a disk that has data", m.Disk().CopyTo(f.ctx, copied))
	wantError(t, "copying a disk without data", f.disk("empty").CopyTo(f.ctx, f.disk("empty2")))
	second := m.startOn(copied)
	second.checkValue("key", "original")
	second.put("key", "copy")
	second.stop(harness.Terminate)
	m.startAndWait()
	m.checkValue("key", "original")
	m.stop(harness.Kill)

	must(t, m.Disk().Erase(f.ctx))
	must(t, m.Disk().Erase(f.ctx))
	must(t, f.disk("untouched").Erase(f.ctx))
	if err := m.Disk().Fetch(f.ctx, backendPath, &bytes.Buffer{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("fetch from an erased disk: got %v, want fs.ErrNotExist", err)
	}
	m.startAndWait()
	m.checkValue("key", "")
}

// testPut starts a member on files that were copied to its disk one by one.
func testPut(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	m := f.single()
	m.put("key", "copied")
	m.stop(harness.Terminate)
	local := filepath.Join(t.TempDir(), "local")
	target := f.disk("target")
	must(t, os.WriteFile(local, []byte("first"), 0o600))
	must(t, target.Put(f.ctx, backendPath, local))
	for _, file := range []string{backendPath, firstWALPath} {
		must(t, os.WriteFile(local, m.fetch(file), 0o600))
		must(t, target.Put(f.ctx, file, local))
	}
	wantError(t, "putting a missing file", target.Put(f.ctx, backendPath, local+"-none"))
	wantError(t, "putting a file outside the data directory", target.Put(f.ctx, "../outside", local))
	m.startOn(target).checkValue("key", "copied")
}

// testCancel checks that Disk.Run kills a hanging command when its context is done.
func testCancel(t *testing.T, rt harness.Runtime) {
	f := newFixture(t, rt)
	ctx, cancel := context.WithTimeout(f.ctx, 3*time.Second)
	defer cancel()
	err := f.disk("target").Run(ctx, harness.Command{
		Program: "etcdctl",
		Input:   os.DevNull,
		Output:  io.Discard,
		Args: func(string) []string {
			return []string{"get", "key", "--endpoints=127.0.0.1:1", "--dial-timeout=10m", "--command-timeout=10m"}
		},
	})
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("hanging command: got %v, want context.DeadlineExceeded", err)
	}
	must(t, f.site.Close(f.ctx, false))
	removed, err := rt.Sweep(f.ctx, f.run.ID())
	must(t, err)
	if removed != 0 {
		t.Errorf("Sweep removed %d resources after Close, want 0", removed)
	}
}

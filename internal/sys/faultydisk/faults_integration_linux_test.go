//go:build integration

package faultydisk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// The test writes more than the free space, both to preallocated space and to a sparse file.
func TestFullDiskCausesPartialWrite(t *testing.T) {
	m, dir, disk := open(t)
	log, err := os.Create(filepath.Join(disk, "wal"))
	check(t, err)
	defer log.Close() //nolint:errcheck // test cleanup
	check(t, syscall.Fallocate(int(log.Fd()), 0, 0, 2*maxFreeBytes))
	database, err := os.Create(filepath.Join(disk, "db"))
	check(t, err)
	defer database.Close() //nolint:errcheck // its last write fails
	check(t, database.Truncate(2*maxFreeBytes))
	check(t, m.Set("m1", Full))
	data := bytes.Repeat([]byte("x"), 2*maxFreeBytes)
	if written, err := database.WriteAt(data, 0); !errors.Is(err, syscall.ENOSPC) || written >= maxFreeBytes {
		t.Errorf("sparse file: wrote %d bytes, %v, want a partial write and ENOSPC", written, err)
	}
	if _, err := log.WriteAt(data, 0); err != nil {
		t.Errorf("preallocated file: got %v, want no error", err)
	}
	if count, err := m.Hindered("m1"); count == 0 || err != nil {
		t.Errorf("got %d affected operations, %v, want at least one", count, err)
	}
	check(t, m.Set("m1", Works))
	_, err = database.WriteAt(data, 0)
	check(t, err)
	if text, err := os.ReadFile(filepath.Join(dir, "m1", "db")); err != nil || !bytes.Equal(text, data) {
		t.Errorf("read %d bytes, %v, want the data written after the fault ended", len(text), err)
	}
}

func TestSlowAndUnreadableDisk(t *testing.T) {
	m, _, disk := open(t)
	file, err := os.Create(filepath.Join(disk, "db"))
	check(t, err)
	defer file.Close() //nolint:errcheck // test cleanup
	_, err = file.WriteString("text")
	check(t, err)
	check(t, m.Set("m1", Slow))
	start := time.Now()
	check(t, file.Sync())
	if took := time.Since(start); took < minSyncDelay {
		t.Errorf("sync took %s, want at least %s", took, minSyncDelay)
	}
	mapped, err := syscall.Mmap(int(file.Fd()), 0, 4, syscall.PROT_READ, syscall.MAP_SHARED)
	check(t, err)
	defer func() { check(t, syscall.Munmap(mapped)) }()
	if string(mapped) != "text" { // loads the page into the kernel's cache
		t.Errorf("got %q, want the written text", mapped)
	}
	check(t, m.Set("m1", Unreadable))
	if _, err := file.ReadAt(make([]byte, 4), 0); !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v, want EIO", err)
	}
	if count, err := m.Hindered("m1"); count == 0 || err != nil {
		t.Errorf("got %d affected operations, %v, want at least one", count, err)
	}
	check(t, m.Set("m1", Works))
	if string(mapped) != "text" {
		t.Errorf("got %q, want the written text", mapped)
	}
}

func TestFixedSyncDelay(t *testing.T) {
	m, _, disk := open(t)
	file, err := os.Create(filepath.Join(disk, "db"))
	check(t, err)
	defer file.Close()                                //nolint:errcheck // test cleanup
	const delay = maxSyncDelay + 100*time.Millisecond // longer than any random one
	check(t, m.DelaySyncs("m1", delay))
	start := time.Now()
	check(t, file.Sync())
	took := time.Since(start)
	if status, err := m.Status("m1"); err != nil || status.LongestDelay < delay || status.LongestDelay > took {
		t.Errorf("got the status %+v, %v after a sync of %s, want a delay between %s and that", status, err, took, delay)
	}
	check(t, m.Set("m1", Slow))
	if status, err := m.Status("m1"); err != nil || status.LongestDelay != 0 {
		t.Errorf("got the status %+v, %v, want no delay since the state was set", status, err)
	}
}

// An idle member may touch its disk only to remove an old file, so that must count as an effect of the fault.
func TestFailedRemovalIsCounted(t *testing.T) {
	m, _, disk := open(t)
	path := filepath.Join(disk, "old.snap")
	check(t, os.WriteFile(path, nil, 0o600))
	check(t, m.Set("m1", Fails))
	if err := syscall.Unlink(path); !errors.Is(err, syscall.EIO) {
		t.Fatalf("removing a file returned %v, want EIO", err)
	}
	n, err := m.Hindered("m1")
	check(t, err)
	if n != 1 {
		t.Errorf("%d operations were counted, want 1", n)
	}
}

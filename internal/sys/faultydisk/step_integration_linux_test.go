//go:build integration

package faultydisk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

func TestHangAfterCountsOnlyMatchingOperationsAfterThePreviousStep(t *testing.T) {
	m, dir, disk := open(t)
	steps := []Step{{Do: Create, Pattern: "*.snap", Count: 1}, {Do: Write, Pattern: "*.wal", Count: 2}}
	check(t, m.HangAfter("m1", steps))
	wal, err := os.Create(filepath.Join(disk, "0.wal"))
	check(t, err)
	write := func(text string) error {
		_, err := wal.WriteString(text)
		return err
	}
	for i, step := range []func() error{
		func() error { return write("a") },
		func() error { return write("b") },
		func() error { return os.WriteFile(filepath.Join(disk, "7.snap"), []byte("snapshot"), 0o600) },
		func() error { return write("c") },
		wal.Sync,
		func() error { return write("d") },
	} {
		hangs, err := m.IsHanging("m1")
		check(t, err)
		if hangs {
			t.Fatalf("the disk hangs before step %d", i)
		}
		check(t, step())
	}
	if hangs, err := m.IsHanging("m1"); !hangs {
		t.Fatalf("the disk does not hang after the last step: %v", err)
	}
	blocked := make(chan error)
	go func() { blocked <- write("e") }()
	check(t, m.Set("m1", Fails))
	if <-blocked == nil {
		t.Error("a write succeeded after the point")
	}
	check(t, wal.Close())
	recording, err := m.StopWatching("m1")
	check(t, err)
	text, err := os.ReadFile(filepath.Join(dir, "m1", "0.wal"))
	if string(text) != "abcd" || Locate(steps, recording.Operations) != len(recording.Operations) {
		t.Errorf("got %q (%v) after %v, want the writes up to the point", text, err, recording.Operations)
	}
}

func TestReleaseLetsOnlyOneFileProceed(t *testing.T) {
	m, _, disk := open(t)
	wal, err := os.Create(filepath.Join(disk, "wal"))
	check(t, err)
	check(t, m.HangAfter("m1", []Step{{Do: Create, Pattern: "db", Count: 1}}))
	db, err := os.Create(filepath.Join(disk, "db"))
	check(t, err)
	check(t, m.Release("m1", "wal"))
	blocked := make(chan error)
	go func() { blocked <- db.Sync() }()
	check(t, wal.Sync())
	operations, err := m.Recorded("m1")
	check(t, err)
	check(t, m.Set("m1", Fails))
	if <-blocked == nil {
		t.Error("a file that was not released was synced")
	}
	if want := []Operation{{Do: Create, Path: "db"}, {Do: Sync, Path: "wal"}}; !slices.Equal(operations, want) {
		t.Errorf("recorded %v, want %v", operations, want)
	}
	check(t, errors.Join(wal.Close(), db.Close()))
}

func TestPowerLossRestoresTheDataAroundTruncatedHoles(t *testing.T) {
	m, dir, disk := open(t)
	const size = 8 << 20
	file, err := os.Create(filepath.Join(disk, "wal"))
	check(t, err)
	check(t, syscall.Fallocate(int(file.Fd()), 0, 0, size))
	want := make([]byte, size)
	for _, offset := range []int64{0, size / 2} {
		copy(want[offset:], "record")
		_, err := file.WriteAt([]byte("record"), offset)
		check(t, err)
	}
	check(t, file.Sync())
	check(t, file.Truncate(3))
	_, err = file.WriteAt([]byte("unsynced"), size-100)
	check(t, err)
	check(t, file.Close())
	check(t, m.Set("m1", LostPower))
	if got, err := os.ReadFile(filepath.Join(dir, "m1", "wal")); !bytes.Equal(got, want) {
		t.Errorf("got %d bytes (%v) that differ from the synced ones", len(got), err)
	}
}

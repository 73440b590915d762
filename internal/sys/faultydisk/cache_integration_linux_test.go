//go:build integration

package faultydisk

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// etcd writes its database with pwrite and reads it through a memory map. While it sends a snapshot, it also reads the file.
func TestMemoryMapShowsEveryWriteWhileFileIsRead(t *testing.T) {
	const pages, writes = 16, 5000
	_, _, disk := open(t)
	path := filepath.Join(disk, "db")
	pageSize := os.Getpagesize()
	file, err := os.Create(path)
	check(t, err)
	defer file.Close() //nolint:errcheck // test cleanup
	check(t, file.Truncate(int64(pages*pageSize)))
	mapped, err := syscall.Mmap(int(file.Fd()), 0, pages*pageSize, syscall.PROT_READ, syscall.MAP_SHARED)
	check(t, err)
	defer func() { check(t, syscall.Munmap(mapped)) }()

	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	for range 4 {
		readers.Go(func() {
			for ctx.Err() == nil {
				if _, err := os.ReadFile(path); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for i := range writes {
		page := bytes.Repeat([]byte{byte(i)}, pageSize)
		offset := i % pages * pageSize
		_, err := file.WriteAt(page, int64(offset))
		check(t, err)
		if !bytes.Equal(mapped[offset:offset+pageSize], page) {
			t.Fatalf("the memory map does not show write %d", i)
		}
	}
}

// The kernel closes the files of a killed member in the background, so they may still be open when the member restarts.
func TestPowerLossDiscardsCachedWrites(t *testing.T) {
	m, _, disk := open(t)
	file, err := os.Create(filepath.Join(disk, "db"))
	check(t, err)
	defer file.Close() //nolint:errcheck // test cleanup
	synced := bytes.Repeat([]byte("a"), os.Getpagesize())
	_, err = file.Write(synced)
	check(t, err)
	check(t, file.Sync())
	_, err = file.WriteAt([]byte("b"), 0)
	check(t, err)
	check(t, m.Set("m1", LostPower))
	got, err := os.ReadFile(file.Name())
	check(t, err)
	if !bytes.Equal(got, synced) {
		t.Errorf("the file starts with %.4q, want only the synced content", got)
	}
}

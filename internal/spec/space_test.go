package spec

import (
	"errors"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
)

func TestSpaceGrowsWithMembersAndData(t *testing.T) {
	spec := DefaultSpec()
	base := spec.requiredDiskBytes()
	const members, dirsPerMember, walBytesPerDir = 3, 2, 128 << 20
	minimum := uint64(members * dirsPerMember * walBytesPerDir)
	maximum := 2 * minimum
	if base < minimum || base > maximum {
		t.Errorf("got %d MiB for the default drill, want %d to %d MiB (two WAL segments in each of 6 directories)",
			base>>20, minimum>>20, maximum>>20)
	}
	more := spec
	bigger := spec
	more.Members *= 3
	bigger.ValueBytes *= 100
	for name, grown := range map[string]Spec{"three times the members": more, "a hundred times the data": bigger} {
		if need := grown.requiredDiskBytes(); need < 2*base {
			t.Errorf("%s: got %d MiB, want at least twice %d MiB", name, need>>20, base>>20)
		}
	}
}

func TestCheckResourcesReportsInsufficientSpace(t *testing.T) {
	dir := t.TempDir()
	spec := DefaultSpec()
	spec.Keys = 1 << 30
	spec.ValueBytes = 1 << 20 // 1 PiB in total
	err := CheckResources(dir, spec, harness.Abilities{})
	if !errors.Is(err, ErrNoSpace) {
		t.Fatalf("got %v, want ErrNoSpace", err)
	}
	for _, part := range []string{dir, "MiB free", "needs up to", "--out"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q does not contain %q", err, part)
		}
	}
	if err := CheckResources(dir, Spec{Members: 0}, harness.Abilities{}); err != nil {
		t.Errorf("got %v for an empty spec, want no error", err)
	}
}

func TestCheckResourcesFailsForMissingDirectory(t *testing.T) {
	if err := CheckResources(t.TempDir()+"/none", DefaultSpec(), harness.Abilities{}); err == nil || errors.Is(err, ErrNoSpace) {
		t.Errorf("got %v, want an error other than ErrNoSpace", err)
	}
}

func TestMemoryIsCheckedOnlyForLocalMembers(t *testing.T) {
	spec := DefaultSpec()
	room := Room{DiskFreeBytes: spec.requiredDiskBytes(), DiskNeedBytes: spec.requiredDiskBytes(), MemoryNeedBytes: spec.requiredMemoryBytes()}
	room.MemoryFreeBytes = room.MemoryNeedBytes - 1
	if err := room.check("dir", "3 members", "--members", false); err != nil {
		t.Errorf("got %v, want no error for members that may run on another machine", err)
	}
	err := room.check("dir", "3 members", "--members", true)
	if !errors.Is(err, ErrNoSpace) || !strings.Contains(err.Error(), "memory") || !strings.Contains(err.Error(), "--members") {
		t.Errorf("got %v, want ErrNoSpace for memory, with --members as the remedy", err)
	}
	room.MemoryFreeBytes++
	if err := room.check("dir", "3 members", "--members", true); err != nil {
		t.Error(err)
	}
}

package doctor

import (
	"fmt"
	"os"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func diskFinding(r spec.Room, dir string) Finding {
	disk := Finding{
		What: "free disk", State: Yes, Means: "enough for a default rehearsal",
		Seen: fmt.Sprintf("%s in %s; a default rehearsal takes up to %s", mebibytes(r.DiskFreeBytes), dir, mebibytes(r.DiskNeedBytes)),
	}
	if r.DiskFreeBytes < r.DiskNeedBytes {
		disk.State, disk.Fatal, disk.Means = No, true, "a default rehearsal cannot run"
		disk.Do = "free some, name a folder on another file system with --out, or rehearse with fewer --members or --keys"
	}
	return disk
}

func memoryFinding(r spec.Room, local bool) Finding {
	memory := Finding{
		What: "free memory", State: Yes, Means: "enough for a default rehearsal",
		Seen: fmt.Sprintf("%s on this machine; a default rehearsal takes up to %s", mebibytes(r.MemoryFreeBytes), mebibytes(r.MemoryNeedBytes)),
	}
	if r.MemoryFreeBytes < r.MemoryNeedBytes {
		memory.State, memory.Means = No, "containers use the memory of the engine's machine, which is unknown"
		memory.Do = "free some, or rehearse with fewer --members or --keys"
		if local {
			memory.Fatal, memory.Means = true, "a default rehearsal cannot run: the kernel would kill members"
		}
	}
	return memory
}

// folderFinding writes where drills go, and takes away what it made.
func folderFinding(dir string) Finding {
	f := Finding{What: "folder of drills", State: Yes, Seen: "can be written: " + dir, Means: "evidence has a place"}
	if err := tryToWrite(dir); err != nil {
		f.State, f.Fatal, f.Seen = No, true, err.Error()
		f.Means, f.Do = "results cannot be stored", "change to another folder, or name one with --out"
	}
	return f
}

func tryToWrite(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	defer os.Remove(dir) //nolint:errcheck // it stays if something is in it, or was before
	trial, err := os.MkdirTemp(dir, "doctor-")
	if err != nil {
		return err
	}
	return os.Remove(trial)
}

func mebibytes(n uint64) string { return fmt.Sprintf("%d MiB", n>>20) }

func deadFinding(dead []string) Finding {
	f := Finding{What: "no leftovers", State: Yes, Seen: "interrupted runs left nothing", Means: "nothing to clean"}
	if n := len(dead); n > 0 {
		f.State = No
		f.Seen = fmt.Sprintf("%d interrupted runs left something: %s", n, strings.Join(dead, " "))
		f.Means, f.Do = "they take space; the next run on the same runtime removes them", "etcd-drill clean"
	}
	return f
}

package wal

import (
	"path/filepath"
	"testing"
)

// The number of entries varies the padding and the number of files.
func TestCutAddsAFileAndLosesNothing(t *testing.T) {
	for _, n := range []int{1, 6, 40} {
		paths := write(t, uint64(n))
		dir := filepath.Dir(paths[0])
		l, _ := read(t, dir)
		check(t, l.Cut([]byte("\x08\x01\x10\x02"))) // index 1, term 2
		if names, err := Files(dir); len(names) != len(paths)+1 {
			t.Fatalf("%d entries: got the files %q (%v), want one more than %q", n, names, err, paths)
		}
		requireIntact(t, "cut", dir, n)
		if l, _ := read(t, dir); len(l.Startup.Snapshots) != 1 {
			t.Errorf("%d entries: got the snapshots %v, want one", n, l.Startup.Snapshots)
		}
		if got := etcdReads(dir); got != n {
			t.Errorf("etcd reads %d of %d entries", got, n)
		}
	}
}

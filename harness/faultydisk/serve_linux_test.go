package faultydisk

import (
	"slices"
	"testing"
)

func TestMountPointsDecodesEscapes(t *testing.T) {
	const mountinfo = `36 35 0:50 / /tmp/my\040runs/a\011b\012c\134040 rw - fuse.etcd-drill wanted rw
37 35 0:51 / /tmp/other rw - fuse.etcd-drill other rw
`
	want := []string{"/tmp/my runs/a\tb\nc\\040"}
	if got := mountPoints("wanted", mountinfo); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

package exitcause

import (
	"strings"
	"testing"
)

func TestAFullDiskIsAShortage(t *testing.T) {
	for _, c := range []struct {
		free   uint64
		output string
		isFull bool
	}{
		{free: 60 << 20, output: "exit code 1", isFull: true},
		{free: 1 << 30, output: "write etcd.db: no space left on device", isFull: true},
		{free: 1 << 30, output: "no such bucket"},
		{free: 1 << 30, output: "mvcc: database space exceeded"},
	} {
		got := describeShortage("work", c.free, c.output).Text
		if strings.Contains(got, "the disk is full") != c.isFull || !c.isFull && got != "" {
			t.Errorf("%d bytes free and %q: got %q", c.free, c.output, got)
		}
	}
}

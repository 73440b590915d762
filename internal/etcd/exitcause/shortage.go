package exitcause

import (
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Shortage describes the resource of this machine for lack of which the user's code may have failed, if any. dir is the directory
// that the code writes to, and output is its output or error.
func Shortage(dir, output string) External {
	_, free := diskspace.Free(dir)
	return describeShortage(dir, free, output)
}

// describeShortage implements Shortage. Code need not say why it has failed, and may have freed some space by removing its partial files.
func describeShortage(dir string, free uint64, output string) External {
	if free < diskspace.Reserve {
		cause := DiskFull()
		cause.Text += fmt.Sprintf(": %s has only %s of free space", shell.Path(dir), humanize.IBytes(free))
		return cause
	}
	return LimitOrFullDisk(output)
}

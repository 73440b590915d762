package faultydisk

import "fmt"

// Change is a kind of Operation.
type Change string

// The kinds of operations that a disk records.
const (
	Create   Change = "create"
	Mkdir    Change = "mkdir"
	Link     Change = "link"
	Write    Change = "write"
	Allocate Change = "allocate"
	Resize   Change = "resize"
	Sync     Change = "sync"
	Rename   Change = "rename"
	Exchange Change = "exchange" // an atomic exchange of two paths
	Unlink   Change = "unlink"
	Rmdir    Change = "rmdir"
)

// Operation is a successful modification of a disk.
type Operation struct {
	Do   Change `json:"do"`
	Path string `json:"path"`         // relative to the disk
	To   string `json:"to,omitempty"` // destination of a Rename, or the second path of an Exchange
}

// String formats the operation like a shell command.
func (o Operation) String() string {
	if o.To != "" {
		return fmt.Sprintf("%s %s %s", o.Do, o.Path, o.To)
	}
	return fmt.Sprintf("%s %s", o.Do, o.Path)
}

// Watch starts recording the disk's operations. If killAt is not 0, then after the operation with that number, counting from 1, the disk
// enters the Fails state and kills the process group that performed the operation.
func (m *Mount) Watch(disk string, killAt int) error {
	_, err := m.send(request{Disk: disk, StartRecording: &killAt})
	return err
}

// WatchUntil is like Watch, but kills the process group at the given point. If the program performs fewer writes or syncs after the point's
// anchor than the point specifies, it is killed when it attempts the next directory change.
func (m *Mount) WatchUntil(disk string, point Point) error {
	_, err := m.send(request{Disk: disk, StartRecording: new(int), KillPoint: &point})
	return err
}

// Recording is the result of watching a disk.
type Recording struct {
	Operations []Operation `json:"operations,omitempty"`
	// Killed is set if the program reached the moment at which it was to be killed.
	Killed bool `json:"killed,omitempty"`
}

// StopWatching stops the recording that Watch, WatchUntil or HangAfter started, and returns it.
func (m *Mount) StopWatching(disk string) (Recording, error) {
	resp, err := m.send(request{Disk: disk, StopRecording: true})
	return resp.Recording, err
}

// Watched is like StopWatching, but returns only the operations.
func (m *Mount) Watched(disk string) ([]Operation, error) {
	recording, err := m.StopWatching(disk)
	return recording.Operations, err
}

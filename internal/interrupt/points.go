package interrupt

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/faultydisk"
)

// maxPointsPerLayout limits the number of consecutive interruption points that are tested while the set of paths stays the same. A large
// database takes thousands of writes.
const maxPointsPerLayout = 8

// interruptionPoints returns the numbers of the operations after which the disk is in a new state. Operations are numbered from 1, and 0
// stands for a recovery that never started. With powerLoss, only synced data counts.
//
// Consecutive states with the same set of paths differ only in how much has been written, so only a sample of them is returned.
func interruptionPoints(operations []faultydisk.Operation, powerLoss bool) []int {
	files := fileTree{}
	seen := map[string]bool{}
	var points []int
	var layout string // the current set of paths
	var pending []int // the points that have the current layout
	for number := range len(operations) + 1 {
		if number > 0 {
			op := operations[number-1]
			files.apply(number, op)
			if powerLoss && op.Do != faultydisk.Sync {
				continue // the change would not survive a power loss
			}
		}
		state := files.fingerprint(powerLoss)
		if seen[state] {
			continue
		}
		seen[state] = true
		if paths := strings.Join(slices.Sorted(maps.Keys(files)), "\n"); paths != layout {
			points = append(points, sample(pending)...)
			pending = nil
			layout = paths
		}
		pending = append(pending, number)
	}
	return append(points, sample(pending)...)
}

// sample returns at most maxPointsPerLayout evenly spaced numbers, including the first and the last.
func sample(numbers []int) []int {
	if len(numbers) <= maxPointsPerLayout {
		return numbers
	}
	var sampled []int
	for i := range maxPointsPerLayout {
		sampled = append(sampled, numbers[i*(len(numbers)-1)/(maxPointsPerLayout-1)])
	}
	return sampled
}

// fileTree tracks the state of files and directories by path.
type fileTree map[string]fileState

// fileState identifies a file's content by operation numbers.
type fileState struct {
	lastWrite       int // the number of the last write
	lastSyncedWrite int // the number of the last write that was synced
}

// apply updates the tree with the operation that has the given number.
func (t fileTree) apply(number int, op faultydisk.Operation) {
	switch op.Do {
	case faultydisk.Unlink, faultydisk.Rmdir:
		delete(t, op.Path)
	case faultydisk.Rename:
		for path, state := range maps.Clone(t) {
			if rest, isMoved := strings.CutPrefix(path+"/", op.Path+"/"); isMoved {
				delete(t, path)
				t[strings.TrimSuffix(op.To+"/"+rest, "/")] = state
			}
		}
	case faultydisk.Create, faultydisk.Mkdir, faultydisk.Link:
		t[op.Path] = fileState{}
	case faultydisk.Sync:
		if file, ok := t[op.Path]; ok {
			t[op.Path] = fileState{lastWrite: file.lastWrite, lastSyncedWrite: file.lastWrite}
		}
	default:
		t[op.Path] = fileState{lastWrite: number, lastSyncedWrite: t[op.Path].lastSyncedWrite}
	}
}

// fingerprint returns a string that is equal for trees with the same paths and content. With powerLoss, only synced content counts.
func (t fileTree) fingerprint(powerLoss bool) string {
	var text strings.Builder
	for _, path := range slices.Sorted(maps.Keys(t)) {
		number := t[path].lastWrite
		if powerLoss {
			number = t[path].lastSyncedWrite
		}
		fmt.Fprintf(&text, "%s %d\n", path, number)
	}
	return text.String()
}

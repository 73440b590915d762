package faultydisk

import "path"

// Step selects an operation by its kind and its file. A list of steps selects a moment in a program's run: each step counts the operations
// that follow the previous step. Unlike a Point, it is not affected by operations on other files, so it suits a concurrent program.
type Step struct {
	Do Change `json:"do"`
	// Pattern matches Operation.Path, as in path.Match.
	Pattern string `json:"pattern"`
	// Count selects the nth matching operation, counting from 1.
	Count int `json:"count"`
}

// Matches reports whether the operation has the step's kind and matches its pattern.
func (s Step) Matches(op Operation) bool {
	matches, _ := path.Match(s.Pattern, op.Path) // a malformed pattern matches nothing
	return matches && op.Do == s.Do
}

// Locate returns the number of the operation that completes the steps, counting from 1. It returns 0 if no operation does.
func Locate(steps []Step, operations []Operation) int {
	c := cursor{steps: steps}
	for i, op := range operations {
		if c.advance(op) {
			return i + 1
		}
	}
	return 0
}

// cursor tracks a program's progress through a list of steps.
type cursor struct {
	steps   []Step // the steps that are not complete yet
	matched int    // the number of operations that have matched the first of them
}

// advance reports whether the operation completes the last step.
func (c *cursor) advance(op Operation) bool {
	if len(c.steps) == 0 || !c.steps[0].Matches(op) {
		return false
	}
	if c.matched++; c.matched < c.steps[0].Count {
		return false
	}
	*c = cursor{steps: c.steps[1:]}
	return len(c.steps) == 0
}

// HangAfter is like Watch, but the disk enters the Hangs state when the steps are complete, and kills nothing. The program can then do
// anything that needs no further change to the disk, such as acknowledging a write. Without steps, the disk only records.
func (m *Mount) HangAfter(disk string, steps []Step) error {
	_, err := m.send(request{Disk: disk, StartRecording: new(int), HangAfter: steps})
	return err
}

// IsHanging reports whether the disk is in the Hangs state.
func (m *Mount) IsHanging(disk string) (bool, error) {
	resp, err := m.send(request{Disk: disk})
	return resp.Hanging, err
}

// Release lets the operations on one file of a hanging disk proceed, until the disk's state is set again. The path is an Operation.Path.
func (m *Mount) Release(disk, path string) error {
	_, err := m.send(request{Disk: disk, Release: path})
	return err
}

// Recorded returns the operations that have been recorded so far, and keeps recording.
func (m *Mount) Recorded(disk string) ([]Operation, error) {
	resp, err := m.send(request{Disk: disk, ReadRecording: true})
	return resp.Recording.Operations, err
}

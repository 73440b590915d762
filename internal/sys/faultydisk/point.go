package faultydisk

// Point identifies a moment in a program's run, so that another run of the program can be killed at the same moment. The total number of
// operations is not suitable for this, because the number of writes and syncs depends on timing. A Point therefore counts from the most
// recent directory change, which is called its anchor.
type Point struct {
	// Anchor and Count identify the anchor, such as the second Rename. They are zero before the first directory change.
	Anchor Change `json:"anchor,omitempty"`
	Count  int    `json:"count,omitempty"`
	// Syncs is the number of syncs since the anchor.
	Syncs int `json:"syncs,omitempty"`
	// Writes is the number of changes to file content since the anchor or the most recent sync, whichever is later.
	Writes int `json:"writes,omitempty"`
	// BeforeNextChange selects the moment just before the next directory change, regardless of Syncs and Writes.
	BeforeNextChange bool `json:"beforeNextChange,omitempty"`
}

// PointAfter returns the moment at which a program has performed the given operations.
func PointAfter(operations []Operation) Point {
	var p progress
	for _, op := range operations {
		p.advance(op)
	}
	return p.now
}

// ChangesDirectory reports whether the operation adds, removes or moves a directory entry.
func (o Operation) ChangesDirectory() bool {
	return o.Do != Write && o.Do != Allocate && o.Do != Resize && o.Do != Sync
}

// progress tracks the Point that a program has reached.
type progress struct {
	now    Point
	counts map[Change]int // the number of directory changes of each kind
}

func (p *progress) advance(op Operation) {
	switch {
	case op.ChangesDirectory():
		if p.counts == nil {
			p.counts = map[Change]int{}
		}
		p.counts[op.Do]++
		p.now = Point{Anchor: op.Do, Count: p.counts[op.Do]}
	case op.Do == Sync:
		p.now.Syncs++
		p.now.Writes = 0
	default:
		p.now.Writes++
	}
}

// sameAnchor reports whether both points follow the same directory change.
func (p Point) sameAnchor(other Point) bool {
	return p.Anchor == other.Anchor && p.Count == other.Count
}

// reaches reports whether p has the same anchor as target and is at or after it.
func (p Point) reaches(target Point) bool {
	if !p.sameAnchor(target) || target.BeforeNextChange {
		return false
	}
	return p.Syncs > target.Syncs || p.Syncs == target.Syncs && p.Writes >= target.Writes
}

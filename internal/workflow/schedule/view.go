package schedule

import (
	"sync"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
)

// Position is a drill's 1-based Position among the drills of a run.
type Position struct {
	Number int
	Total  int
}

// View shows the progress of a drill.
type View interface {
	// Begin shows the title of the drill that is about to start.
	Begin(pos Position, title string)
	// Event shows the activity that follows an event.
	Event(artifacts.Event)
	// SetDetails sets a function that supplies live details about that activity.
	SetDetails(details func() string)
}

// heldProgress is a View that remembers a drill's current state until it is released, and then passes on every update.
type heldProgress struct {
	mu      sync.Mutex
	view    View // nil until the release
	pos     Position
	title   string          // empty until the drill has begun
	last    artifacts.Event // the last event that has an activity
	details func() string
}

func (h *heldProgress) Begin(pos Position, title string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pos = pos
	h.title = title
	if h.view != nil {
		h.view.Begin(pos, title)
	}
}

func (h *heldProgress) Event(e artifacts.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.view != nil {
		h.view.Event(e)
	} else if artifacts.Activity(e) != "" {
		h.last = e
	}
}

func (h *heldProgress) SetDetails(details func() string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.details = details
	if h.view != nil {
		h.view.SetDetails(details)
	}
}

// release shows the current state in the view.
func (h *heldProgress) release(view View) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.view = view
	if h.title != "" {
		view.Begin(h.pos, h.title)
	}
	if h.last.Name != "" {
		view.Event(h.last)
	}
	view.SetDetails(h.details)
}

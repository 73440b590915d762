// Package presence records what has been done to a server's process, as far as a client can tell by connecting to it.
package presence

import "sync"

// Process is the state of one start of a server. The zero value has not been started.
type Process struct {
	Start      int // counts the server's starts
	Terminated bool
	Killed     bool
	Exited     bool
	Frozen     bool
	Isolated   bool
	Lost       bool // along with its machine
}

// Listens reports whether the process has its port open, or is about to open it. A frozen process does. etcd closes the port at the start
// of a graceful shutdown (server/embed/etcd.go, Close).
func (p Process) Listens() bool {
	isStopping := p.Terminated && !p.Frozen
	return p.Start > 0 && !isStopping && !p.hasEnded()
}

// Unreachable reports whether packets to and from the process are lost. An isolation ends with the process.
func (p Process) Unreachable() bool { return p.Lost || p.Isolated && !p.hasEnded() }

// Vanished reports whether the process has ended while it was isolated, so that it could not close its connections.
func (p Process) Vanished() bool { return p.Isolated && p.hasEnded() }

func (p Process) hasEnded() bool { return p.Killed || p.Exited }

// Tracker holds the state of a server's most recent process. The zero value is ready for use, and is safe for concurrent use.
type Tracker struct {
	mu       sync.Mutex
	process  Process
	follower func(Process)
	wrong    *Response // the first one, which outlasts a restart
}

// Response describes a response that has the server's member ID, but the ID of a different cluster.
type Response struct {
	Method  string // gRPC method of the request
	Cluster uint64
}

// NoteWrongResponse records a response, unless the process is known not to listen. A different process must then have sent it.
func (t *Tracker) NoteWrongResponse(r Response) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wrong == nil && t.process.Listens() {
		t.wrong = &r
	}
}

// WrongResponse returns the first response that NoteWrongResponse has recorded, if there is one.
func (t *Tracker) WrongResponse() (_ Response, found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.wrong == nil {
		return Response{}, false
	}
	return *t.wrong, true
}

// Current returns the state.
func (t *Tracker) Current() Process {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.process
}

// Update changes the state, and returns when the follower has seen it.
func (t *Tracker) Update(change func(*Process)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.process)
	if t.follower != nil {
		t.follower(t.process)
	}
}

// Follow calls follower with the state now and after every update, instead of any previous follower. It must not call the tracker.
func (t *Tracker) Follow(follower func(Process)) {
	t.Update(func(*Process) { t.follower = follower })
}

// Holder gives the type that embeds it a Tracker, without adding to that type's exported methods.
type Holder struct{ held Tracker }

func (h *Holder) tracker() *Tracker { return &h.held }

// Of returns the Tracker of a value that embeds a Holder.
func Of(server interface{ tracker() *Tracker }) *Tracker { return server.tracker() }

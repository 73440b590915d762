// Package goroutines reads the goroutine dump that a Go program prints when it receives SIGQUIT.
package goroutines

import (
	"bufio"
	"errors"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Signal is the harness.Signal for SIGQUIT, which makes etcd print the stacks of all goroutines to its log and exit with code 2.
const Signal = "quit"

// firstLine starts a dump (runtime/signal_unix.go, sighandler).
const firstLine = "SIGQUIT: quit"

var (
	headerLine   = regexp.MustCompile(`^goroutine (\d+) [^\[]*\[([^\]]*)\]( \{.*\})?:$`) // profiling labels may follow the state
	callLine     = regexp.MustCompile(`^(\S+)\([^()]*\)$`)
	locationLine = regexp.MustCompile(`^\t(.+?:\d+)( |$)`)
	registerLine = regexp.MustCompile(`^\w+ +0x[0-9a-f]+`)
	minutes      = regexp.MustCompile(`, (\d+) minutes`)
)

// Dump is the state of all goroutines of a process. It omits arguments and registers, which can hold data.
type Dump []Goroutine

// Goroutine is one goroutine of a Dump.
type Goroutine struct {
	ID string
	// State is in the runtime's words, for example "sync.Mutex.Lock, 2 minutes".
	State  string
	Frames []Frame // innermost first
}

// Frame is one call on a stack.
type Frame struct {
	Function string
	Location string // file and line
}

// Read returns the last dump in a log, and whether the log contains its end.
func Read(log io.Reader) (dump Dump, complete bool, err error) {
	started := false
	for reader := bufio.NewReader(log); err == nil; {
		var line string
		line, err = reader.ReadString('\n')
		switch line = strings.TrimRight(line, "\r\n"); {
		case strings.HasSuffix(line, firstLine): // the signal can interrupt a log entry
			dump = nil
			started = true
			complete = false
		case !started:
		case registerLine.MatchString(line): // the registers follow the last stack
			started = false
			complete = true
		default:
			dump = dump.with(line)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return dump, complete, err
}

// with returns the dump with its next line. It ignores other output, such as log entries.
func (d Dump) with(line string) Dump {
	if header := headerLine.FindStringSubmatch(line); header != nil {
		return append(d, Goroutine{ID: header[1], State: header[2]})
	}
	if len(d) == 0 {
		return d
	}
	g := &d[len(d)-1]
	last := len(g.Frames) - 1
	if call := callLine.FindStringSubmatch(line); call != nil {
		g.Frames = append(g.Frames, Frame{Function: call[1]})
	} else if location := locationLine.FindStringSubmatch(line); location != nil && last >= 0 && g.Frames[last].Location == "" {
		g.Frames[last].Location = location[1]
	}
	return d
}

// String returns the dump in the Go runtime's format.
func (d Dump) String() string {
	var text strings.Builder
	for _, g := range d {
		text.WriteString("goroutine " + g.ID + " [" + g.State + "]:\n")
		for _, f := range g.Frames {
			text.WriteString(f.Function + "(...)\n\t" + f.Location + "\n")
		}
		text.WriteString("\n")
	}
	return text.String()
}

// Waiters are the goroutines that wait for a lock at the same place.
type Waiters struct {
	Count int
	// Minutes is the longest wait. It is a lower bound, because the runtime starts counting at the next garbage collection.
	Minutes int
	// Calls lists the innermost functions in etcd's code.
	Calls string
}

const (
	// etcdModules is the prefix of the functions of etcd, bbolt and Raft.
	etcdModules = "go.etcd.io/"
	// maxCalls limits Waiters.Calls.
	maxCalls = 4
)

// Waiters returns the goroutines that wait for a mutex or a semaphore in etcd's code, in the order of the dump. The one that applies Raft
// entries comes first, because it holds locks for which many others then wait.
func (d Dump) Waiters() (groups []Waiters) {
	if i := slices.IndexFunc(d, Goroutine.applies); i >= 0 {
		d = slices.Concat(d[i:i+1], d[:i], d[i+1:])
	}
	for _, g := range d {
		calls := g.lockedCalls()
		if calls == "" {
			continue
		}
		i := slices.IndexFunc(groups, func(w Waiters) bool { return w.Calls == calls })
		if i < 0 {
			i = len(groups)
			groups = append(groups, Waiters{Calls: calls})
		}
		groups[i].Count++
		if match := minutes.FindStringSubmatch(g.State); match != nil {
			waited, _ := strconv.Atoi(match[1]) // it consists of digits
			groups[i].Minutes = max(groups[i].Minutes, waited)
		}
	}
	return groups
}

// applies reports whether the goroutine is applying Raft entries or a snapshot (server/etcdserver/server.go).
func (g Goroutine) applies() bool {
	return slices.ContainsFunc(g.Frames, func(f Frame) bool { return strings.HasSuffix(f.Function, "(*EtcdServer).applyAll") })
}

// lockedCalls returns Waiters.Calls, or "" unless a function of etcd waits for a lock. Before Go 1.20, the state of every such goroutine
// is semacquire. Until Go 1.24, that is also the state during WaitGroup.Wait, which is normal in an idle server.
func (g Goroutine) lockedCalls() string {
	state, _, _ := strings.Cut(g.State, ",")
	if state != "semacquire" && !strings.Contains(state, "Mutex.") {
		return ""
	}
	caller := slices.IndexFunc(g.Frames, func(f Frame) bool {
		pkg, _, _ := strings.Cut(f.Function, ".")
		return !slices.Contains([]string{"runtime", "sync", "internal/sync"}, pkg) || strings.Contains(f.Function, "WaitGroup")
	})
	if caller < 0 || !strings.HasPrefix(g.Frames[caller].Function, etcdModules) {
		return ""
	}
	var calls []string
	for _, f := range g.Frames[caller:] {
		if strings.HasPrefix(f.Function, etcdModules) && len(calls) < maxCalls {
			calls = append(calls, path.Base(f.Function))
		}
	}
	calls[0] += " (" + path.Base(g.Frames[caller].Location) + ")"
	return strings.Join(calls, " < ")
}

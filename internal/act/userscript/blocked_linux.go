package userscript

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	psprocess "github.com/shirou/gopsutil/v4/process"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// blockerOf returns what a process waits for. It reports false unless every thread is blocked without a time limit, and waits for a child
// to exit, for input from a pipe, or for another thread. The files that it reads are described in proc(5).
func blockerOf(ctx context.Context, proc *psprocess.Process) (result blocker, ok bool) {
	dir := fmt.Sprintf("/proc/%d", proc.Pid)
	children := liveChildren(ctx, proc)
	// sudo polls sockets that lead to its own processes, and exits when its command does.
	if name, _ := proc.NameWithContext(ctx); name == "sudo" {
		return blocker{processes: children}, len(children) > 0
	}
	threads, _ := filepath.Glob(dir + "/task/*") // the pattern is valid
	for _, thread := range threads {
		call, ok := readSystemCall(thread)
		if !ok {
			return blocker{}, false
		}
		if call.waitsForThread() {
			continue
		}
		wakers := call.wakers(dir, children)
		if len(wakers) == 0 {
			return blocker{}, false
		}
		result.processes = append(result.processes, wakers...)
		if len(children) > 0 {
			result.wakeups += int64(procField(thread+"/status", "voluntary_ctxt_switches", 10))
		}
	}
	return result, len(result.processes) > 0 && !hasAlarmHandler(dir)
}

// liveChildren returns the children of a process that have not exited.
func liveChildren(ctx context.Context, proc *psprocess.Process) (pids []int32) {
	children, _ := proc.ChildrenWithContext(ctx) // without children, a wait for one is not explained
	for _, child := range children {
		if !hasExited(ctx, child) {
			pids = append(pids, child.Pid)
		}
	}
	return pids
}

// hasAlarmHandler reports whether a process expects a timer to interrupt its wait, as timeout(1) does. bash is exempt, because it handles
// every fatal signal as soon as a script has an EXIT trap.
func hasAlarmHandler(dir string) bool {
	program, _ := os.Readlink(dir + "/exe") // an unknown program is not exempt
	return handles(dir, unix.SIGALRM) && filepath.Base(program) != "bash"
}

// handles reports whether a process has a handler for the signal.
func handles(dir string, signal unix.Signal) bool {
	return procField(dir+"/status", "SigCgt", 16)&(1<<(signal-1)) != 0
}

// systemCall is the call in which a thread is blocked.
type systemCall struct {
	number uint64
	args   [6]uint64
}

// readSystemCall reports false if the thread is running or has exited, or if this process is not permitted to trace it.
func readSystemCall(thread string) (call systemCall, ok bool) {
	text, _ := bounded.ReadFile(thread+"/syscall", bounded.Record) // an empty text is not parsed
	a := &call.args
	_, err := fmt.Sscan(string(text), &call.number, &a[0], &a[1], &a[2], &a[3], &a[4], &a[5])
	return call, err == nil
}

// waitsForThread reports whether the call waits, without a timeout, for a lock that only the same process can release.
func (c systemCall) waitsForThread() bool {
	const futexPrivateFlag = 128
	return c.number == unix.SYS_FUTEX && c.args[1]&futexPrivateFlag != 0 && c.args[3] == 0
}

// wakers returns the processes that can end the call, or nil if anything else can. dir and children belong to the calling process.
func (c systemCall) wakers(dir string, children []int32) []int32 {
	const sysPollOnAMD64 = 7 // newer architectures have only ppoll
	pollsForever := c.number == unix.SYS_PPOLL && c.args[2] == 0 ||
		runtime.GOARCH == "amd64" && c.number == sysPollOnAMD64 && int32(c.args[2]) < 0
	switch {
	case c.number == unix.SYS_WAIT4 && slices.Contains(children, int32(c.args[0])):
		return []int32{int32(c.args[0])}
	case c.number == unix.SYS_WAIT4, c.number == unix.SYS_WAITID:
		return children
	case c.number == unix.SYS_RT_SIGSUSPEND && handles(dir, unix.SIGCHLD): // the wait command of dash and zsh
		return children
	case c.number == unix.SYS_READ, c.number == unix.SYS_READV, c.number == unix.SYS_SPLICE:
		return pipeWriters(dir, []int32{int32(c.args[0])})
	case pollsForever:
		return pipeWriters(dir, polledDescriptors(dir, int64(c.args[0]), c.args[1]))
	}
	return nil
}

// polledDescriptors returns the file descriptors in the array that a process has passed to poll, or nil if it cannot be read.
func polledDescriptors(dir string, address int64, count uint64) (fds []int32) {
	const maxCount = 1024
	memory, err := os.Open(dir + "/mem")
	if err != nil {
		return nil
	}
	defer memory.Close() //nolint:errcheck // read-only
	if count > maxCount {
		return nil
	}
	entries := make([]unix.PollFd, count)
	if binary.Read(io.NewSectionReader(memory, address, int64(binary.Size(entries))), binary.NativeEndian, entries) != nil {
		return nil
	}
	for _, entry := range entries {
		fds = append(fds, entry.Fd)
	}
	return fds
}

// pipeWriters returns the processes that can write to the given file descriptors of a process. It returns nil unless each descriptor is an
// unnamed pipe with a known writer. Any process could open a named pipe later.
func pipeWriters(dir string, fds []int32) (pids []int32) {
	descriptors, _ := filepath.Glob("/proc/[0-9]*/fd/*") // the pattern is valid
	for _, fd := range fds {
		pipe, _ := os.Readlink(fmt.Sprintf("%s/fd/%d", dir, fd)) // an empty name is not a pipe
		if !strings.HasPrefix(pipe, "pipe:") {
			return nil
		}
		known := len(pids)
		for _, descriptor := range descriptors {
			if target, _ := os.Readlink(descriptor); target != pipe {
				continue
			}
			flags := procField(strings.Replace(descriptor, "/fd/", "/fdinfo/", 1), "flags", 8)
			var pid int32
			if _, err := fmt.Sscanf(descriptor, "/proc/%d/", &pid); err == nil && flags&unix.O_ACCMODE != unix.O_RDONLY {
				pids = append(pids, pid)
			}
		}
		if len(pids) == known {
			return nil
		}
	}
	return pids
}

// procField returns the number in a file's line "name: number", or 0 if there is none.
func procField(path, name string, base int) uint64 {
	text, _ := bounded.ReadFile(path, bounded.Record) // fails if the process has exited
	for line := range strings.Lines(string(text)) {
		if value, found := strings.CutPrefix(line, name+":"); found {
			number, _ := strconv.ParseUint(strings.TrimSpace(value), base, 64) // the kernel wrote it
			return number
		}
	}
	return 0
}

package exitcause

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"syscall"

	"github.com/dustin/go-humanize"

	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// rlimit is a resource limit that is unlimited by default, with its ulimit option.
type rlimit struct {
	resource int
	option   string
}

// shortage is a resource that the machine can run out of.
type shortage struct {
	// messages are the lower-case messages with which the kernel, a shell, the Go runtime or etcd report the shortage.
	messages []string
	cause    string
	remedy   string // empty if the cause says what to raise, or if none is known
	// rlimits can cause the shortage if they are set.
	rlimits []rlimit
	// alwaysLimited is set if every process has a limit for the resource. The cause then mentions that limit.
	alwaysLimited bool
	isDiskSpace   bool
}

// shortages returns the known shortages. etcd's own quota ("mvcc: database space exceeded") is not one of them.
func shortages() []shortage {
	return []shortage{
		{messages: []string{"no space left on device"}, cause: diskFull, remedy: freeDisk, isDiskSpace: true},
		{messages: []string{"disk quota exceeded"}, cause: "this user's disk quota was exceeded", remedy: freeDisk, isDiskSpace: true},
		{
			messages:      []string{"too many open files", "file descriptor limit of etcd process is too low"},
			cause:         "the open file limit is too low (raise ulimit -n)",
			alwaysLimited: true,
		},
		{
			messages: []string{
				"failed to create new os thread", "fatal error: newosproc", "pthread_create failed", "cannot fork", "can't fork",
				"fork: resource temporarily unavailable", "fork: retry: resource temporarily unavailable",
			},
			cause:         tooFewProcesses,
			alwaysLimited: true,
		},
		{
			messages: []string{"file too large", "file size limit exceeded"},
			cause:    "the file size limit was exceeded",
			rlimits:  []rlimit{{resource: syscall.RLIMIT_FSIZE, option: "-f"}},
		},
		{
			messages: []string{"cannot allocate memory", "out of memory", "memory exhausted", "failed to reserve page summary memory"},
			cause:    "there is not enough memory",
			remedy:   "Free up memory or make the test smaller, and repeat the test",
			rlimits:  []rlimit{{resource: syscall.RLIMIT_AS, option: "-v"}, {resource: syscall.RLIMIT_DATA, option: "-d"}},
		},
		{messages: []string{"read-only file system"}, cause: "the file system is read-only"},
		{messages: []string{"input/output error"}, cause: "the disk has read or write errors"},
	}
}

// External is a cause of a failure that lies outside the process, such as a full disk. It is zero if there is none.
type External struct {
	Text string
	// Remedy is empty if Text says what to raise, or if no specific remedy is known.
	Remedy string
}

// Found reports whether there is a cause.
func (c External) Found() bool { return c.Text != "" }

// String returns Text.
func (c External) String() string { return c.Text }

// WithRemedy adds the cause's remedy, if any, to an error.
func (c External) WithRemedy(err error) error { return problem.Next(err, "%s", c.Remedy) }

// DiskFull returns the cause for a disk without free space.
func DiskFull() External { return External{Text: diskFull, Remedy: freeDisk} }

const (
	diskFull = "the disk is full"
	freeDisk = "Free up disk space, and try again"
)

const tooFewProcesses = "the process limit is too low (raise ulimit -u, or the cgroup's pids.max)"

// matches reports whether lower-case output shows the shortage.
func (s shortage) matches(output string) bool {
	return slices.ContainsFunc(s.messages, func(message string) bool { return strings.Contains(output, message) })
}

// describe returns the cause together with the limits that are in effect, and whether there are any.
func (s shortage) describe() (cause External, limited bool) {
	cause = External{Text: s.cause, Remedy: s.remedy}
	var limits []string
	for _, r := range s.rlimits {
		var limit syscall.Rlimit
		if syscall.Getrlimit(r.resource, &limit) == nil && limit.Cur < math.MaxInt64 {
			limits = append(limits, fmt.Sprintf("ulimit %s, currently %s", r.option, humanize.IBytes(limit.Cur)))
		}
	}
	if len(limits) == 0 {
		return cause, s.alwaysLimited
	}
	cause.Text += " (raise " + strings.Join(limits, ", or ") + ")"
	return cause, true
}

// Limit describes the resource limit (ulimit) that a process ran into, given its output or an error message. It finds none if the
// output shows no shortage, or if no limit of this process explains the shortage.
func Limit(output string) External {
	output = strings.ToLower(output)
	for _, s := range shortages() {
		if !s.matches(output) {
			continue
		}
		if cause, limited := s.describe(); limited {
			return cause
		}
	}
	// EAGAIN has many causes, but from fork it means that the process limit was reached.
	if strings.Contains(output, "fork/exec ") && strings.Contains(output, syscall.EAGAIN.Error()) {
		return External{Text: tooFewProcesses}
	}
	return External{}
}

// LimitOrFullDisk is like Limit, but also recognizes a full disk or quota. Use it for a process whose disk no fault can have filled.
func LimitOrFullDisk(output string) External {
	lower := strings.ToLower(output)
	for _, s := range shortages() {
		if s.isDiskSpace && s.matches(lower) {
			return External{Text: s.cause, Remedy: s.remedy}
		}
	}
	return Limit(output)
}

// ExplainLimit prefixes an error with the resource limit that caused it, and adds the remedy for a full disk. It returns other
// errors, and nil, unchanged.
func ExplainLimit(err error) error {
	if err == nil {
		return nil
	}
	if (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) && problem.Of(err).Next == "" {
		return DiskFull().WithRemedy(err)
	}
	limit := Limit(err.Error())
	if !limit.Found() || strings.Contains(err.Error(), limit.Text) {
		return err
	}
	return fmt.Errorf("%s: %w", limit, err)
}

// Exhausted reports whether a system call failed because the machine ran out of a resource.
func Exhausted(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && slices.Contains([]syscall.Errno{
		syscall.ENOMEM, syscall.EMFILE, syscall.ENFILE, syscall.EAGAIN, syscall.ENOLCK, syscall.EFBIG, syscall.ENOSPC, syscall.EDQUOT,
	}, errno)
}

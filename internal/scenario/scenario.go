package scenario

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// The limits of a scenario.
const (
	MaxBytes  = 64 << 10
	MaxSteps  = 200
	maxWrites = 10_000_000
	maxWait   = time.Hour
)

// Scenario is the content of a scenario file.
type Scenario struct {
	Name     string
	Settings []Setting
	Zones    []Zone
	Steps    []Step
	// Setup is not part of the file.
	Setup Setup
}

// Setting is a value for one of rehearse's flags.
type Setting struct {
	Line  int
	Flag  string
	Value string
}

// Zone is a name for a group of members.
type Zone struct {
	Line    int
	Name    string
	Members []string
}

// pauseWrites is the value of a Writes step that pauses the writers.
const pauseWrites = "pause"

// compareLater is the value of a Compare step that suspends the automatic comparisons.
const compareLater = "later"

// Step is one step of a scenario. Its verb determines which of the other fields it uses.
type Step struct {
	Line int // in the file; 0 if there is none
	Verb Verb
	// Fault is the fault of an Inject step. Its own target is ignored.
	Fault faults.Fault
	// During is the operation during which an Inject step strikes, or "". See Moments.
	During string
	// Target selects the members to act on: the source of a backup or a forced cluster, and the members of a restored cluster.
	Target  Target
	Backup  string         // the name of the backup to take or to restore
	Method  recovery.Route // of a Recover step
	Bump    uint64         // the revision bump of a restore
	Writes  int64          // the number to wait for; 0 pauses the writers
	Wait    time.Duration  // 0 waits for deltas
	Expects Expectation
	When    string  // of a Compare step: compareLater, or "" to compare now
	Call    string  // the argument with which an App step calls the application's script
	Request string  // see Requests
	Tool    string  // of an Etcdutl step; see Tools
	By      string  // of an Upgrade or a Downgrade step: byReplacement, or "" for in place. Of a Start step: see ByCopy.
	Outcome Outcome // that a Start step expects
	Etcd    string  // of a restore: OriginalEtcd, or "" for the last build
	Place   string  // of a backup or a restore by the user's code: KeptPlace, or "" for an empty one
	// EtcdFlags replace the flags that earlier Restart steps have set for the members, each as NAME=VALUE. Nil keeps them.
	EtcdFlags []string
	// Succession is set in the elementary steps of an Upgrade or a Downgrade by replacement.
	Succession *Succession
}

// Keyword returns the word that introduces the step in a file.
func (s Step) Keyword() string {
	if s.Verb == Inject {
		return s.Fault.Name()
	}
	return string(s.Verb)
}

// Restores reports whether the step restores a backup.
func (s Step) Restores() bool {
	return s.Verb == Restore || s.Verb == Recover && s.Method.NeedsSource()
}

// EndsHistory reports whether the step replaces the cluster with one that may lack acknowledged writes.
func (s Step) EndsHistory() bool { return s.Restores() || s.Method == recovery.RouteForce }

// Disrupts reports whether the step can make clients' requests fail, or discard their writes.
func (s Step) Disrupts() bool {
	return kindOf(s.Verb).disrupts || s.Request == RequestAlarmNoSpace || s.Request == RequestAlarmCorrupt
}

// methods returns the values of a Recover step.
func methods() []string {
	return []string{
		string(recovery.RouteForce), string(recovery.RouteReplace), string(recovery.RouteReplay), string(recovery.RouteRestart),
		string(recovery.RouteSeed),
	}
}

// settingFlags returns the flags that a file may set. None of them selects a program, a path or an address.
func settingFlags() []string {
	return []string{
		"members", "tls", "auth", "separate-wal", "profile", "etcd-flag", "keys", "value-size", "workers", "load", "seed",
		"rto", "rpo", "max-lost",
	}
}

// IsSetting reports whether a file may set the flag.
func IsSetting(flag string) bool { return slices.Contains(settingFlags(), flag) }

// Faults returns the faults that the members must be started for, in the syntax of faults.Parse.
func (s Scenario) Faults() string {
	names := []string{"kill"} // every scenario ends with a crash test
	for _, step := range s.Steps {
		switch step.Verb {
		case Inject:
			names = append(names, step.Fault.Name())
		case Partition, Cut:
			names = append(names, string(Partition))
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ",")
}

// Joiners returns the names of the members that the steps add.
func (s Scenario) Joiners() (names []string) {
	for _, step := range s.Steps {
		if step.Verb == Add {
			names = append(names, step.Target...)
		}
	}
	return names
}

// Error is a mistake in a scenario.
type Error struct {
	Line int // 0 if the mistake concerns the whole file
	Text string

	parts problem.Parts // of Text
}

// ErrorAt returns the mistake on a line that the given error describes.
func ErrorAt(line int, reason error) error {
	return &Error{Line: line, Text: reason.Error(), parts: problem.Of(reason)}
}

// Error implements error.
func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// Unwrap returns the mistake without its line.
func (e *Error) Unwrap() error { return problem.New(e.Text, e.parts) }

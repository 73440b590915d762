package builtin_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/scenarios/builtin"
)

// The columns of the table.
const (
	graceful  = "a graceful restart"
	killed    = "a kill and a restart"
	newLeader = "a new leader"
	restored  = "a backup and a restore"
)

// position is a step within its file.
type position struct {
	file  scenario.Scenario
	index int
}

func (p position) step() scenario.Step { return p.file.Steps[p.index] }

// last returns the latest earlier step that matches, or a zero step.
func (p position) last(match func(scenario.Step) bool) scenario.Step {
	for _, step := range slices.Backward(p.file.Steps[:p.index]) {
		if match(step) {
			return step
		}
	}
	return scenario.Step{}
}

// number returns the value of a setting such as "members=" or "etcd-flag=max-wals=", or 0 if the file does not have it.
func (p position) number(prefix string) int {
	for _, setting := range p.file.Settings {
		if value, found := strings.CutPrefix(setting.Flag+"="+setting.Value, prefix); found {
			n, _ := strconv.Atoi(value) // the parser has checked it
			return n
		}
	}
	return 0
}

func (p position) restoresFrom(verb scenario.Verb) bool {
	takesIt := func(step scenario.Step) bool { return step.Verb == verb && step.Backup == p.step().Backup }
	return p.step().Verb == scenario.Restore && p.last(takesIt).Verb != ""
}

func (p position) endsLag() bool {
	return p.step().Verb == scenario.Heal && p.file.Steps[p.index-1].Request == scenario.RequestFillLog
}

func (p position) purges() bool {
	hasRotated := p.last(func(step scenario.Step) bool { return step.Verb == scenario.FillQuota }).Verb != ""
	return hasRotated && p.number("etcd-flag=max-wals=") == 1 && p.step().Wait > 30*time.Second
}

// rows returns, for each row of the table, whether a step makes that change.
func rows() map[string]func(position) bool {
	verb := func(v scenario.Verb) func(position) bool { return func(p position) bool { return p.step().Verb == v } }
	method := func(m recovery.Route) func(position) bool {
		return func(p position) bool { return p.step().Method == m }
	}
	request := func(subject string) func(position) bool {
		return func(p position) bool { return scenario.SubjectOf(p.step().Request) == subject }
	}
	return map[string]func(position) bool{
		"Restore from a snapshot":       func(p position) bool { return p.restoresFrom(scenario.Backup) },
		"Restore from a database file":  func(p position) bool { return p.restoresFrom(scenario.CopyDB) },
		"Growth from one member":        func(p position) bool { return verb(scenario.Add)(p) && p.number("members=") == 1 },
		"Growth from a restored member": method(recovery.RouteSeed),
		"Growth from a forced cluster":  method(recovery.RouteForce),
		"Removal":                       verb(scenario.Remove),
		"Raft snapshot":                 position.endsLag,
		"Compaction":                    verb(scenario.Compact),
		"Defragmentation":               verb(scenario.Defragment),
		"WAL rotation": func(p position) bool {
			return verb(scenario.FillQuota)(p) && p.number("etcd-flag=quota-backend-bytes=") >= 128_000_000
		},
		"WAL purge": position.purges,
		"Leases":    request("lease"),
		"Users":     request("user"),
		"Alarms":    request("alarm"),
	}
}

// changes reports whether the step changes the stored state of the named member. "" stands for any member.
func (p position) changes(name string) bool {
	switch {
	case p.step().Verb == scenario.Add:
		return name == p.step().Target[0]
	case p.endsLag():
		return slices.Contains(p.last(func(step scenario.Step) bool { return step.Verb == scenario.Inject }).Target, name)
	}
	return true
}

// isSuspended reports whether neither the writers nor the comparisons run after the step.
func (p position) isSuspended() bool {
	writers := p.last(func(step scenario.Step) bool {
		return step.Verb == scenario.Writes || step.PausesWriters() || step.EndsHistory()
	})
	comparisons := p.last(func(step scenario.Step) bool { return step.Verb == scenario.Compare })
	return (writers.PausesWriters() || p.step().PausesWriters()) && comparisons.When != ""
}

// columns returns what follows the step's change. A restart counts only if it is the member's first, and nothing has been written since.
func (p position) columns() (columns []string) {
	var restarted []string
	for rest := p.file.Steps[p.index+1:]; scenario.StartsWithRestart(rest) && rest[0].Verb != scenario.Compare; rest = rest[1:] {
		step := rest[0]
		name := step.Target[0]
		switch {
		case !p.changes(name):
		case step.Verb == scenario.MoveLeader:
			columns = append(columns, newLeader)
		case !p.isSuspended() || slices.Contains(restarted, name) || slices.Contains(restarted, "all"):
		case step.Keyword() == "kill":
			columns = append(columns, killed)
		default:
			columns = append(columns, graceful)
		}
		restarted = append(restarted, step.Target...)
		if step.Verb == scenario.Inject {
			rest = rest[1:] // the heal
		}
	}
	if p.isRestoredNext() {
		columns = append(columns, restored)
	}
	return columns
}

// isRestoredNext reports whether the next restore uses a backup that contains the step's change.
func (p position) isRestoredNext() bool {
	var backups []string
	for _, step := range p.file.Steps[p.index+1:] {
		if step.Restores() || step.EndsHistory() && backups == nil {
			return slices.Contains(backups, step.Backup)
		}
		if step.Backup != "" && p.changes(strings.Join(step.Target, "")) {
			backups = append(backups, step.Backup)
		}
	}
	return false
}

func parse(t *testing.T, name string) scenario.Scenario {
	t.Helper()
	text, err := fs.ReadFile(builtin.Files(), name)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := scenario.Parse(string(text))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return parsed
}

func TestFilesCoverEveryCellOfTheManualsTable(t *testing.T) {
	manual, err := os.ReadFile("../../docs/builtin-suite.md")
	if err != nil {
		t.Fatal(err)
	}
	for row, matches := range rows() {
		listed := regexp.MustCompile(`(?m)^\| ` + row + " \\| `([a-z-]+\\.yaml)`").FindSubmatch(manual)
		if listed == nil {
			t.Errorf("the manual's table has no file for the row %q", row)
			continue
		}
		file := parse(t, string(listed[1]))
		var covered []string
		for i := range file.Steps {
			if p := (position{file: file, index: i}); matches(p) {
				covered = append(covered, p.columns()...)
			}
		}
		for _, column := range []string{graceful, killed, newLeader, restored} {
			if !slices.Contains(covered, column) {
				t.Errorf("in %s, the row %q is never followed by %s", listed[1], row, column)
			}
		}
	}
	entries, err := fs.ReadDir(builtin.Files(), ".")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if !strings.Contains(string(manual), "`"+entry.Name()+"`") {
			t.Errorf("the manual does not list %s", entry.Name())
		}
	}
}

// Only a forced cluster reads the Raft configuration that a restore has written, and only until the member saves a Raft snapshot.
func TestEveryMemberIsForcedDirectlyAfterARestore(t *testing.T) {
	file := parse(t, "restored-and-forced.yaml")
	if count := (position{file: file}).number("etcd-flag=snapshot-count="); count < 100_000 {
		t.Errorf("got a snapshot-count of %d, which the writes can reach", count)
	}
	isNoRestart := func(step scenario.Step) bool { return step.Verb != scenario.Inject && step.Verb != scenario.Heal }
	var survivors []string
	for i, step := range file.Steps {
		if step.Method == recovery.RouteForce && (position{file: file, index: i}).last(isNoRestart).Verb == scenario.Restore {
			survivors = append(survivors, step.Target...)
		}
	}
	if slices.Sort(survivors); !slices.Equal(survivors, []string{"m1", "m2", "m3"}) {
		t.Errorf("got the survivors %q, want each member", survivors)
	}
}

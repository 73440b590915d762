package artifacts

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/filelock"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// An audit's directory has its record, and a numbered directory for each attempt, with the attempt's record and its runs.
const (
	auditFile   = "audit.json"
	attemptFile = "attempt.json"
)

// IsAudit reports whether an audit has written to dir.
func IsAudit(dir string) bool { return exists(filepath.Join(dir, auditFile)) }

// AuditStart returns when the audit in dir was last started or continued, or the zero time if dir has no readable audit.
func AuditStart(dir string) time.Time {
	record, err := readAudit(dir)
	if err != nil {
		return time.Time{}
	}
	return record.Executions[len(record.Executions)-1].StartedAt
}

// Audit is the directory of an audit in progress.
type Audit struct {
	dir      string
	lock     *os.File
	round    int
	attempts int // the highest number in use
}

// BeginAudit creates and locks dir, and records the plan. Unless the audit continues the previous one, no earlier run counts any longer.
// The caller must close the audit.
func BeginAudit(dir string, plan report.AuditPlan, toolVersion string, continues bool) (*Audit, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	a := &Audit{dir: dir}
	if err == nil {
		a.lock, err = os.Open(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("create the audit's directory: %w", err)
	}
	if err := filelock.Try(a.lock); errors.Is(err, filelock.ErrHeld) { // a file system without locks is still usable
		return nil, errors.Join(problem.Next(fmt.Errorf("a different audit is running in %s", dir), "Wait until it has ended"), a.Close())
	}
	if err := a.record(plan, toolVersion, continues); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

func (a *Audit) record(plan report.AuditPlan, toolVersion string, continues bool) error {
	record, err := readEarlierAudit(a.dir)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(a.dir)
	if err != nil {
		return fmt.Errorf("list the earlier attempts: %w", err)
	}
	for _, entry := range entries {
		if match := attemptName.FindStringSubmatch(entry.Name()); match != nil {
			number, _ := strconv.Atoi(match[1]) // the pattern limits the digits
			a.attempts = max(a.attempts, number)
		}
	}
	if !continues || record.Round == 0 {
		record.Round = max(record.Round, a.attempts) + 1 // above every attempt's round, even if the record was lost
		record.Executions = nil
	}
	isPlanned := map[string]bool{}
	for _, test := range plan.Tests {
		isPlanned[test.Name] = true
	}
	for _, test := range record.Plan.Tests {
		record.Withdrawn = append(record.Withdrawn, test.Name)
	}
	record.Withdrawn = slices.DeleteFunc(record.Withdrawn, func(name string) bool { return isPlanned[name] })
	record.Format = report.AuditFormat
	record.ToolVersion = toolVersion
	record.Plan = plan
	record.Executions = append(record.Executions, NewExecution(time.Now()))
	a.round = record.Round
	// If this audit is killed, the previous one's results must not remain in its place.
	for _, outdated := range []string{HistoryPage(a.dir), Folder(a.dir).junit()} {
		if err := os.Remove(outdated); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the earlier result: %w", err)
		}
	}
	return writeRecord(filepath.Join(a.dir, auditFile), record)
}

// Close releases the directory.
func (a *Audit) Close() error { return a.lock.Close() }

// Attempt is one execution of an entry's command.
type Attempt struct {
	dir    string
	record report.AuditAttempt
}

var (
	attemptName  = regexp.MustCompile(`^(\d{4,9})-`)
	unsafeInName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)
)

// Start records that the test's command is about to run. From then on, the test passes only if End says so.
func (a *Audit) Start(test report.AuditTest) (*Attempt, error) {
	const maxNameBytes = 40
	a.attempts++
	name := unsafeInName.ReplaceAllString(test.Name, "_")
	name = strings.TrimRight(name[:min(len(name), maxNameBytes)], ".")
	attempt := &Attempt{
		dir:    filepath.Join(a.dir, fmt.Sprintf("%04d-%s", a.attempts, name)),
		record: report.AuditAttempt{Format: report.AuditFormat, Number: a.attempts, Round: a.round, Test: test, StartedAt: time.Now()},
	}
	if err := os.Mkdir(attempt.dir, 0o700); err != nil {
		return nil, fmt.Errorf("record the start of the test: %w", err)
	}
	return attempt, writeRecord(filepath.Join(attempt.dir, attemptFile), attempt.record)
}

// Dir returns the attempt's directory.
func (a *Attempt) Dir() string { return a.dir }

// Out returns the absolute path for the command's --out, which does not exist yet.
func (a *Attempt) Out() string { return filepath.Join(a.dir, "run") }

// End records the result of the command, and returns the entry's tests. reason is shown if no run explains the result, so it must not
// quote a script's output.
func (a *Attempt) End(result report.Result, reason string) ([]render.TestSummary, error) {
	attempt := &render.Attempt{Folder: a.dir}
	s := newScan(a.dir)
	s.children(a.dir, place{attempt: attempt})
	a.record.Result = result
	a.record.Problem = reason
	a.record.Runs = len(s.runs)
	attempt.AuditAttempt = a.record
	audit := &render.Audit{Folder: a.dir, Attempts: []*render.Attempt{attempt}}
	audit.Round = a.record.Round
	audit.Plan.Tests = []report.AuditTest{a.record.Test}
	return render.NewHistory(a.dir, 0, s.runs).WithAudits(audit).Tests, writeRecord(filepath.Join(a.dir, attemptFile), a.record)
}

// PendingTests returns the plan's tests that have not passed with their present settings in the current round of the audit in dir.
func PendingTests(dir string, plan report.AuditPlan) ([]report.AuditTest, error) {
	record, err := readEarlierAudit(dir)
	if err != nil || record.Round == 0 {
		return plan.Tests, err
	}
	s := newScan(dir)
	if err := s.all(); err != nil {
		return nil, err
	}
	if len(s.audits) == 0 || s.audits[0].Folder != s.root {
		return plan.Tests, nil
	}
	s.audits[0].Plan = plan
	return render.NewHistory(dir, 0, s.runs).Pending(s.audits[0]), nil
}

// WriteAuditJUnit writes junit.xml for all tests of a history, in its directory.
func WriteAuditJUnit(history render.History) error {
	return writeAtomically(Folder(history.Folder).junit(), func(w io.Writer) error { return render.WriteHistoryJUnit(w, history) })
}

func writeRecord[T report.Audit | report.AuditAttempt](path string, record T) error {
	return writeAtomically(path, func(w io.Writer) error { return report.WriteJSON(w, record) })
}

// readEarlierAudit is like readAudit, but returns a zero record if there is none.
func readEarlierAudit(dir string) (report.Audit, error) {
	record, err := readAudit(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return record, problem.Next(fmt.Errorf("cannot read the earlier audit's record: %w", err), "Use --out to specify a new directory")
	}
	return record, nil
}

func readAudit(dir string) (record report.Audit, err error) {
	path := filepath.Join(dir, auditFile)
	if err := ReadJSON(path, &record); err != nil {
		return report.Audit{}, err
	}
	hasTests := len(record.Plan.Tests) > 0 && !slices.ContainsFunc(record.Plan.Tests, isIncomplete)
	return record, checkRecord(path, record.Format, hasTests && record.Round > 0 && len(record.Executions) > 0)
}

func readAttempt(dir string) (record report.AuditAttempt, err error) {
	path := filepath.Join(dir, attemptFile)
	if err := ReadJSON(path, &record); err != nil {
		return record, err
	}
	hasPosition := record.Number > 0 && record.Round > 0
	hasValidResult := slices.Contains([]report.Result{"", report.Passed, report.Failed, report.NoVerdict}, record.Result)
	return record, checkRecord(path, record.Format, hasPosition && hasValidResult && !isIncomplete(record.Test))
}

func isIncomplete(test report.AuditTest) bool { return test.Name == "" || test.Settings == "" }

func checkRecord(path string, format int, isComplete bool) error {
	switch {
	case format > report.AuditFormat:
		return fmt.Errorf("%s was written by a newer etcd-drill (format %d, this version supports up to %d)", path, format, report.AuditFormat)
	case format < 1 || !isComplete:
		return fmt.Errorf("%s is incomplete", path)
	}
	return nil
}

package main

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"html"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// markup would take effect in HTML, XML, Markdown, a Prometheus label or a terminal.
const markup = "<img src=x>]]>\"\\`[a](b)\x1b[2J\n# "

// drawnAudit runs audits through the product's writers, and keeps what must be true of each entry.
type drawnAudit struct {
	drawnDirectory
	settings map[string]int    // the plan
	passed   map[string]int    // the settings with which an entry has passed since the last full audit began
	failed   map[string]bool   // the entry's last complete attempt did not pass
	listed   map[string]bool   // by any plan
	proof    map[string]string // the report of a run that the entry's pass rests on
}

func (d *drawnAudit) plan() report.AuditPlan {
	plan := report.AuditPlan{Title: "Q1" + markup}
	for _, name := range slices.Sorted(maps.Keys(d.settings)) {
		plan.Tests = append(plan.Tests, report.AuditTest{Name: name, Command: "rehearse", Settings: fmt.Sprint(d.settings[name])})
	}
	return plan
}

func (d *drawnAudit) pending() []report.AuditTest {
	return slices.DeleteFunc(d.plan().Tests, func(test report.AuditTest) bool { return d.passed[test.Name] == d.settings[test.Name] })
}

// edit adds, changes or withdraws an entry.
func (d *drawnAudit) edit() {
	name := fmt.Sprint("c", d.rand.IntN(4), markup, "end")
	if len(d.settings) > 1 && d.rand.IntN(3) == 0 {
		delete(d.settings, name)
	} else {
		d.settings[name] = 1 + d.rand.IntN(2)
	}
}

// audit runs the plan or continues it. Unless every test is to pass, it may be killed.
func (d *drawnAudit) audit(continues bool, passRate int) {
	tests, err := artifacts.PendingTests(d.dir(), d.plan())
	d.check(err)
	if got, want := fmt.Sprint(tests), fmt.Sprint(d.pending()); got != want {
		d.t.Fatalf("--failed runs %q, want %q", got, want)
	}
	if !continues {
		tests = d.plan().Tests
		clear(d.passed)
	}
	for name := range d.settings {
		d.listed[name] = true
	}
	audit, err := artifacts.BeginAudit(d.dir(), d.plan(), "test", continues)
	d.check(err)
	for _, test := range tests {
		if d.rand.IntN(200) >= 100+passRate || !d.attempt(audit, test, passRate) {
			break
		}
	}
	d.check(audit.Close())
}

// attempt runs an entry with one or two parts. It returns false if the audit was killed.
func (d *drawnAudit) attempt(audit *artifacts.Audit, test report.AuditTest, passRate int) bool {
	attempt, err := audit.Start(test)
	d.check(err)
	delete(d.passed, test.Name)
	mishap := "none"
	if d.rand.IntN(100) >= passRate {
		mishap = []string{"part fails", "part fails unnoticed", "part unreadable", "no run", "exit code", "killed"}[d.rand.IntN(6)]
	}
	for part := range 1 + d.rand.IntN(2) {
		r := report.Report{SchemaVersion: report.SchemaVersion, Kind: report.KindRehearsal, Test: report.Test{Name: test.Name}}
		r.Test.Part = fmt.Sprint("disaster-", part)
		r.Execution.StartedAt = d.now.Add(time.Duration(d.rand.IntN(100)) * time.Hour) // the clock must not matter
		r.Verdict.Outcome = verdict.Intact
		if part == 0 && strings.HasPrefix(mishap, "part fails") {
			r.Verdict.Outcome = verdict.Damaged
			r.Verdict.Findings = []verdict.Finding{{Kind: verdict.Dead, Outcome: verdict.Damaged, Text: "no leader"}}
		}
		dir := filepath.Join(attempt.Out(), fmt.Sprint(part))
		d.proof[test.Name] = filepath.Join(dir, "report.json")
		if mishap != "no run" {
			d.check(artifacts.WriteUnstarted(dir, "id", r))
		}
		if part == 0 && mishap == "part unreadable" {
			d.check(os.Truncate(d.proof[test.Name], 10))
		}
	}
	if mishap == "killed" {
		delete(d.failed, test.Name) // either is right
		return false
	}
	result := map[string]report.Result{"part fails": report.Failed, "exit code": report.NoVerdict}[mishap]
	if result == "" {
		result = report.Passed
	}
	_, err = attempt.End(result, "")
	d.check(err)
	if d.failed[test.Name] = mishap != "none"; mishap == "none" {
		d.passed[test.Name] = d.settings[test.Name]
	}
	return true
}

// loseProof removes or truncates a run of an entry that has passed.
func (d *drawnAudit) loseProof() {
	if len(d.passed) == 0 {
		return
	}
	name := slices.Min(slices.Collect(maps.Keys(d.passed)))
	if d.rand.IntN(2) == 0 {
		d.check(os.RemoveAll(filepath.Dir(d.proof[name])))
	} else {
		d.check(os.Truncate(d.proof[name], 10))
	}
	delete(d.passed, name)
	delete(d.failed, name)
}

func TestAuditPassesOnlyIfEveryEntryHasPassedWithItsSettings(t *testing.T) {
	t.Parallel()
	first, last := etcdtest.Seeds(t)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			d := &drawnAudit{
				drawnDirectory: drawnDirectory{t: t, rand: rand.New(rand.NewPCG(seed, 1)), home: t.TempDir(), now: time.Unix(1.8e9, 0)},
				settings:       map[string]int{},
				passed:         map[string]int{},
				failed:         map[string]bool{},
				listed:         map[string]bool{},
				proof:          map[string]string{},
			}
			d.edit()
			for range 3 {
				for range d.rand.IntN(4) {
					d.edit()
				}
				d.audit(d.rand.IntN(2) == 0, 60)
				if d.rand.IntN(4) == 0 {
					d.loseProof()
				}
				d.expectAudit()
			}
			d.audit(true, 100)
			d.expectAudit()
			d.expectExports()
			records, err := filepath.Glob(filepath.Join(d.dir(), []string{"audit.json", "*/attempt.json"}[d.rand.IntN(2)]))
			d.check(err)
			d.check(os.WriteFile(records[d.rand.IntN(len(records))], []byte([]string{"", "{}", `{"format":2}`}[d.rand.IntN(3)]), 0o600))
			if history, err := artifacts.History(d.dir()); err != nil || history.Result == report.Passed {
				t.Errorf("with a damaged record, got %s, %v", history.Result, err)
			}
		})
	}
}

// expectAudit compares the summary with what must be true of the entries.
func (d *drawnAudit) expectAudit() {
	t := d.t
	history, err := artifacts.WriteHistory(d.dir(), "")
	d.check(err)
	isOpen := map[string]bool{}
	for _, test := range history.Tests {
		isOpen[test.Test.Name] = isOpen[test.Test.Name] || test.Result != report.Passed
	}
	want := map[string]bool{}
	for name, settings := range d.settings {
		want[name] = d.passed[name] != settings
	}
	if !maps.Equal(isOpen, want) || (history.Result == report.Passed) != (len(d.pending()) == 0) {
		t.Fatalf("got %s, and these entries have not passed: %#v, want %#v", history.Result, isOpen, want)
	}
	page, err := os.ReadFile(artifacts.HistoryPage(d.dir()))
	d.check(err)
	headline := string(regexp.MustCompile(`<h1><strong>(.*?)<`).FindSubmatch(page)[1])
	if strings.HasPrefix(headline, "PASSED") != (len(d.pending()) == 0) {
		t.Errorf("got the headline %q with %d open entries", headline, len(d.pending()))
	}
	if len(history.Withdrawn) != len(d.listed)-len(d.settings) {
		t.Errorf("got %d withdrawn entries, want %d", len(history.Withdrawn), len(d.listed)-len(d.settings))
	}
	for _, entry := range history.Withdrawn {
		if d.failed[entry.Name] && (entry.Failure == nil || !strings.Contains(headline, "withdrawn after failing")) {
			t.Errorf("%q was withdrawn after failing, but got %+v and the headline %q", entry.Name, entry.Failure, headline)
		}
	}
	text := string(page)
	if strings.Contains(text, "<img") || strings.Contains(text, "\x1b") || !strings.Contains(html.UnescapeString(text), "Q1<img") {
		t.Errorf("the names and the title are not text in:\n%s", page)
	}
}

// expectExports checks the other forms of an audit that has passed.
func (d *drawnAudit) expectExports() {
	t := d.t
	text, _ := runInProcess(t, nil, exitPassed, "report", d.dir(), "-o", os.DevNull)
	document, _ := runInProcess(t, nil, exitPassed, "report", d.dir(), "-o", os.DevNull, "-w", "json")
	history, err := artifacts.History(d.dir())
	d.check(err)
	var markdown, junit strings.Builder
	d.check(errors.Join(render.WriteMarkdown(&markdown, history.AsRun(), 0), render.WriteHistoryJUnit(&junit, history)))
	if all := text + document + markdown.String() + junit.String(); strings.Contains(all, "\x1b") || strings.Contains(all, "\n# ") {
		t.Errorf("a name has kept its control characters in:\n%s", all)
	}
	for line := range strings.Lines(markdown.String()) {
		if strings.Contains(line, "<img") && !strings.HasPrefix(line, "    ") {
			t.Errorf("%q is not in a code block", line)
		}
	}
	var suite struct {
		Tests    int `xml:"tests,attr"`
		Failures int `xml:"failures,attr"`
	}
	var decoded render.History
	d.check(errors.Join(xml.Unmarshal([]byte(junit.String()), &suite), json.Unmarshal([]byte(document), &decoded)))
	if suite.Tests != len(decoded.Tests)+len(decoded.Withdrawn) || suite.Failures > 0 || decoded.Audit.Plan.Title != d.plan().Title {
		t.Errorf("got %+v for %s", suite, document)
	}
	metrics := render.HistoryMetrics(history, d.now)
	_, err = gatherMetrics(metrics, "audit", "")
	d.check(err)
	passed := slices.DeleteFunc(metrics, func(m render.Metric) bool {
		return m.Name != "etcd_drill_passed" || m.Value != 1 || d.settings[m.Labels["name"]] == 0
	})
	if len(passed) != len(d.settings) {
		t.Errorf("got %+v, want a series for each of %d entries", passed, len(d.settings))
	}
}

func TestEntryChangedAfterAFailureStaysVisible(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, settings := range []string{"strict", "lax"} {
		test := report.AuditTest{Name: "orders", Command: "check", Settings: settings}
		audit, err := artifacts.BeginAudit(dir, report.AuditPlan{Tests: []report.AuditTest{test}}, "test", true)
		if err != nil {
			t.Fatal(err)
		}
		attempt, err := audit.Start(test)
		if err != nil {
			t.Fatal(err)
		}
		r := report.Report{SchemaVersion: report.SchemaVersion, Verdict: verdict.Verdict{Outcome: verdict.Intact}}
		err = artifacts.WriteUnstarted(attempt.Out(), "id", r)
		_, endErr := attempt.End(map[string]report.Result{"strict": report.Failed, "lax": report.Passed}[settings], "too slow")
		if err := errors.Join(err, endErr, audit.Close()); err != nil {
			t.Fatal(err)
		}
	}
	page, _ := runInProcess(t, nil, exitPassed, "report", dir, "-o", "-")
	want := regexp.MustCompile(`(?s)<h1><strong>PASSED, 1 changed after failing<.*CHANGED.*too slow.*Earlier result: FAILED.*Signatures`)
	if !want.MatchString(page) {
		t.Errorf("want %s in:\n%s", want, page)
	}
}

func TestResultIsPrintedIfThePageCannotBeSaved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := report.Report{SchemaVersion: report.SchemaVersion, Verdict: verdict.Verdict{Outcome: verdict.Intact}}
	err := artifacts.WriteUnstarted(filepath.Join(dir, "run"), "id", r)
	if err := errors.Join(err, os.Mkdir(artifacts.HistoryPage(dir), 0o700)); err != nil {
		t.Fatal(err)
	}
	if text, _ := runInProcess(t, nil, exitNoVerdict, "report", dir); !strings.Contains(text, "\nPASSED: ") {
		t.Errorf("want the result in:\n%s", text)
	}
}

func TestMissingBackupHasARow(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	runInProcess(t, nil, exitUsage, "check", filepath.Join(dir, "gone"), "--test-name", "orders", "--out", filepath.Join(dir, "orders"))
	if text, _ := runInProcess(t, nil, exitNoVerdict, "report", dir); !strings.Contains(text, "\nNO VERDICT: orders. ") {
		t.Errorf("want a row for the test in:\n%s", text)
	}
}

// The option --s3-key looks like a secret, but selects the backup.
func TestMaskedArgumentsIdentifyNoTest(t *testing.T) {
	t.Parallel()
	dir := planDir(t, map[string]string{"verify.sh": "#!/bin/sh\n"})
	testOf := func(name, arguments string) report.Test {
		flags := &drillFlags{proc: &process{}, naming: testNaming{name: name}, script: filepath.Join(dir, "verify.sh") + " " + arguments}
		return flags.testOf(spec.DefaultSpec())
	}
	staging, production := testOf("", "--s3-key staging/etcd.db"), testOf("", "--s3-key production/etcd.db")
	if staging != production || testOf("orders", "-p hunter22") != testOf("orders", "-p hunter23") {
		t.Errorf("a stored test could confirm a guess of a secret: %+v", staging)
	}
	runs := t.TempDir()
	for i, outcome := range []verdict.Outcome{verdict.Damaged, verdict.Intact} {
		r := report.Report{SchemaVersion: report.SchemaVersion, Kind: report.KindRehearsal, Test: []report.Test{production, staging}[i]}
		r.Execution.StartedAt = time.Unix(int64(1+i), 0)
		r.Verdict.Outcome = outcome
		if err := artifacts.WriteUnstarted(filepath.Join(runs, fmt.Sprint(i)), "id", r); err != nil {
			t.Fatal(err)
		}
	}
	runInProcess(t, nil, exitFailed, "report", runs)
}

func TestFailedRepeatsAnEntryWithMaskedSettings(t *testing.T) {
	const plan = "check: {plain: {backup: a.db}, masked: {backup: a.db, verify: ./verify.sh --s3-key staging/etcd.db}}"
	t.Chdir(planDir(t, map[string]string{"plan.yaml": plan, "verify.sh": "#!/bin/sh\n"}))
	command := auditCommand{failed: true, out: t.TempDir()}
	d := drawnDirectory{t: t}
	p, err := loadAuditPlan(t.Context(), processOfEntries(newProcess(t), nil), "plan.yaml", command.out)
	d.check(err)
	audit, err := artifacts.BeginAudit(command.out, p.record, "test", false)
	d.check(err)
	for _, test := range p.record.Tests {
		attempt, err := audit.Start(test)
		d.check(err)
		r := report.Report{SchemaVersion: report.SchemaVersion, Kind: report.KindRehearsal, Test: report.Test{Name: test.Name}}
		r.Verdict.Outcome = verdict.Intact
		d.check(artifacts.WriteUnstarted(attempt.Out(), "id", r))
		_, err = attempt.End(report.Passed, "")
		d.check(err)
	}
	d.check(audit.Close())
	if got, err := command.selected(p); err != nil || len(got) != 1 || got[0].Name != "masked" {
		t.Errorf("got %+v, %v; want only the entry whose argument may have changed", got, err)
	}
}

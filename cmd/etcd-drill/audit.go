package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/render"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

const auditName = "audit"

type auditCommand struct {
	output
	proc   *process
	out    string
	failed bool
	dryRun bool
}

func newAudit(proc *process) *cobra.Command {
	a := auditCommand{proc: proc}
	cmd := &cobra.Command{
		Use:   auditName + " PLAN",
		Short: "run a plan of checks and rehearsals for an auditor",
		Long: `Runs the checks and rehearsals that a YAML file lists, one at a time, and writes
a summary page with a row for each. It passes only if every test has passed
with its present settings. The keys of a test are its command's flags, such as
runtime, and its paths are relative to the plan (see docs/audit.md):

  check:
    orders: {backup: backups/orders, rpo: 25h, rto: 5m}
  rehearse:
    runbook: {runbook: ./restore.sh}`,
		Example: `  etcd-drill audit plan.yaml --dry-run
  etcd-drill audit plan.yaml --out 2027-q1
  etcd-drill audit plan.yaml --out 2027-q1 --failed`,
		Args: oneArg,
		RunE: a.execute,
	}
	flags := cmd.Flags()
	flags.BoolVar(&a.failed, "failed", false,
		"continue the audit in --out: run only the tests that have not passed with their present settings")
	flags.BoolVar(&a.dryRun, "dry-run", false, "validate the plan, and print its commands without running them")
	flags.StringVar(&a.out, "out", "", "directory for the results: new, empty, or from an earlier audit (default: .drill/audit-ID)")
	flags.String(metricsFlag, "", "also write Prometheus metrics for each test to this file for the node exporter's textfile collector")
	addLabelFlag(flags)
	a.output.add(flags)
	return cmd
}

func (a *auditCommand) execute(cmd *cobra.Command, args []string) error {
	ctx := cmd.Context()
	if err := a.resolveOut(cmd.Flags().Changed("out")); err != nil {
		return err
	}
	if err := anchorMetrics(ctx); err != nil {
		return err
	}
	labels, err := parseLabels(a.proc, cmd.Flags())
	if err != nil {
		return err
	}
	p, err := loadAuditPlan(ctx, processOfEntries(a.proc, labels), args[0], a.out)
	if err != nil {
		return err
	}
	if a.dryRun {
		return a.preview(p)
	}
	catchSIGPIPE()
	record, err := artifacts.BeginAudit(a.out, p.record, toolVersion(), a.failed)
	if err != nil {
		return err
	}
	runErr := a.runAll(ctx, p, record)
	history, err := concludeAudit(a.proc, a.out, a.output)
	if len(history.Tests) > 0 {
		recordMetrics(ctx, history.Result, render.HistoryMetrics(history, time.Now()))
	}
	return errors.Join(runErr, err, record.Close())
}

// resolveOut validates --out and makes it absolute, because the command changes to the plan's directory.
func (a *auditCommand) resolveOut(isGiven bool) (err error) {
	switch {
	case isGiven && a.out == "":
		return usage(problem.Next(errors.New("--out is empty"), "Check the command for an unset variable"))
	case !isGiven && a.failed:
		return usage(problem.Next(errors.New("--failed requires --out"), "Specify the directory of the audit to continue"))
	case !isGiven || !artifacts.IsAudit(a.out):
		if err := requireEmpty(a.out); err != nil {
			return err
		}
	}
	a.out, err = filepath.Abs(cmp.Or(a.out, filepath.Join(a.proc.runsDir(), "audit-"+harness.NewRunID())))
	return err
}

// selected returns the entries to run.
func (a *auditCommand) selected(p auditPlan) ([]auditEntry, error) {
	if !a.failed {
		return p.entries, nil
	}
	tests, err := artifacts.PendingTests(a.out, p.record)
	isPending := map[string]bool{}
	for _, test := range tests {
		isPending[test.Name] = true
	}
	return slices.DeleteFunc(slices.Clone(p.entries), func(e auditEntry) bool {
		return !isPending[e.Name] && slices.Equal(e.args(), maskedWords(e.args())) // a masked value may have changed unnoticed
	}), err
}

// auditPreview is the result of audit --dry-run.
type auditPreview struct {
	Directory string        `json:"directory"`
	Tests     []testPreview `json:"tests"`
}

type testPreview struct {
	Name    string   `json:"name"`
	Command []string `json:"command"`
}

// preview implements --dry-run.
func (a *auditCommand) preview(p auditPlan) error {
	entries, err := a.selected(p)
	if err != nil {
		return err
	}
	preview := auditPreview{Directory: p.dir, Tests: []testPreview{}}
	lines := []string{"cd " + shell.Quote(p.dir)}
	for _, entry := range entries {
		words := append([]string{"etcd-drill"}, maskedWords(entry.args())...)
		preview.Tests = append(preview.Tests, testPreview{Name: entry.Name, Command: words})
		lines = append(lines, shell.Join(words...))
	}
	if a.json() {
		return report.WriteJSON(a.proc.stdout, preview)
	}
	return render.WriteLines(a.proc.stdout, lines)
}

// runAll runs the entries until the context is done, and prints a line for each test. It returns an error only if the audit itself fails.
func (a *auditCommand) runAll(ctx context.Context, p auditPlan, record *artifacts.Audit) error {
	entries, err := a.selected(p)
	if err != nil {
		return err
	}
	results := a.proc.textOut()
	if a.json() {
		results = a.proc.textErr()
	}
	console := newConsole(a.proc)
	defer console.close()
	for i := 0; i < len(entries) && ctx.Err() == nil; i++ {
		entry := entries[i]
		attempt, err := record.Start(entry.test)
		if err != nil {
			return err
		}
		console.progress(fmt.Sprintf("[%d/%d] %s %s", i+1, len(entries), entry.Command, entry.Name))
		outcome := p.run(ctx, entry, attempt.Out())
		console.pause()
		var lines []string
		if ctx.Err() == nil { // an interrupted attempt has no end
			tests, err := attempt.End(outcome.result, outcome.problem)
			if err != nil {
				return err
			}
			for _, test := range tests {
				lines = append(lines, test.Line())
			}
		}
		err = errors.Join(render.WriteLines(results, lines), render.WriteLines(report.InertWriter{Out: a.proc.stderr}, outcome.messages()))
		if err != nil {
			return err
		}
	}
	return nil
}

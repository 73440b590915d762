package userscript

import (
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// shownLines is the number of lines of a script's output to show after a failure.
const shownLines = 20

// FailureOutput returns the last lines of the scripts' logs that can explain a run's result, for the terminal or a test's log. It returns
// none if the run has passed, or has only missed a target.
func FailureOutput(r report.Report) (lines []string) {
	folder := artifacts.Folder(r.Folder)
	var logs []string
	switch {
	case r.Folder == "" || r.Result() == report.Passed:
	case r.Verdict.Outcome == verdict.Intact && r.Failure == "":
		if r.OwnCheck != nil && !r.OwnCheck.Passed {
			logs = []string{folder.VerifyLog()}
		}
	case r.Runbook != nil:
		logs = []string{folder.RunbookLog(), folder.VerifyLog()}
	default:
		logs = []string{folder.BackupLog(), folder.RestoreLog(), folder.RunbookLog(), folder.VerifyLog()}
	}
	for _, log := range logs {
		script := map[string]string{
			folder.BackupLog():  "the backup command",
			folder.RestoreLog(): "the restore command",
			folder.RunbookLog(): "the runbook",
			folder.VerifyLog():  "the --verify script",
		}[log]
		if log == folder.RunbookLog() && r.Runbook != nil {
			script = r.Runbook.Program
		}
		output, err := bounded.ReadFile(log, bounded.Record)
		tail := LastLines(output, shownLines)
		switch {
		case err != nil: // the script never started
		case len(output) == 0 && r.Scenario == nil && log != folder.VerifyLog():
			lines = append(lines, "No output from "+script+". Scripts run without standard input and cannot prompt for confirmation.")
		case len(tail) > 0:
			lines = append(lines, "Last lines of output from "+script+":")
			for _, line := range tail {
				lines = append(lines, "  "+strings.ReplaceAll(line, "\t", " "))
			}
		}
	}
	return lines
}

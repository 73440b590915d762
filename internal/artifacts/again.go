package artifacts

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// Judgement is a stored drill that was judged again.
type Judgement struct {
	// Report is the stored one with the new verdict.
	Report report.Report
	// Before is the outcome in verdict.json, Reported that in report.json; each is empty if none is stored there.
	Before, Reported verify.Outcome
	// Early is set if the drill ended before any member was compared. Report is then the stored one.
	Early bool
	// Older is set if an earlier release wrote the run. Its page stays as it is, because today's shows less of it.
	Older bool

	now verify.Outcome // what the evidence shows
}

// JudgeAgain judges the stored drill in this folder again and returns its report with the new verdict and its own targets. A stored verdict
// that is worse stays: the drill may have seen what the evidence does not show, such as a member that ended. It changes nothing.
func JudgeAgain(path string) (Judgement, error) {
	f := Folder(path)
	var interrupted []verify.Interruption
	if err := ReadJSON(f.Interrupted(), &interrupted); err == nil {
		return f.compared(verify.JudgeInterruptions(interrupted), stored{Evidence: verify.Evidence{Format: verify.Format}})
	} else if !errors.Is(err, fs.ErrNotExist) {
		return Judgement{}, err
	}
	ev, err := f.readEvidence()
	if errors.Is(err, errNotCompared) {
		stored, err := f.readReport()
		if err == nil && stored.Result() == report.Passed {
			err = fmt.Errorf("%w: evidence.json is missing in %s, so nothing proves that it has passed", ErrNoDrill, f)
		}
		return Judgement{Report: stored, Early: true}, err
	}
	if err != nil {
		return Judgement{}, err
	}
	verdict, err := f.judgeThis(ev.Evidence, nil, "")
	if err != nil {
		return Judgement{}, err
	}
	return f.compared(verdict, ev)
}

// compared compares a new verdict with the stored ones.
func (f Folder) compared(verdict verify.Verdict, ev stored) (Judgement, error) {
	again := Judgement{Older: ev.Format < verify.Format}
	if err := ReadJSON(f.report(), &again.Report); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Judgement{}, err
	}
	var before verify.Verdict
	if err := ReadJSON(f.verdict(), &before); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Judgement{}, err
	}
	again.Before, again.Reported = before.Outcome, again.Report.Verdict.Outcome
	again.now = verdict.Outcome
	rising := []verify.Outcome{verify.Intact, verify.Inconclusive, verify.Damaged}
	if slices.Index(rising, before.Outcome) > slices.Index(rising, verdict.Outcome) {
		verdict = before
	}
	again.Report.Verdict, again.Report.Folder = verdict, string(f)
	ev.complete(&again.Report)
	again.Report = again.Report.HoldAgain()
	return again, nil
}

// Agreement tells in a sentence whether the new verdict equals the stored ones.
func (j Judgement) Agreement() string {
	if j.Early {
		return "not judged again: the run ended before any member was compared"
	}
	text := fmt.Sprintf("verdict on the data: %s", j.now)
	if j.Before == j.now && (j.Reported == j.now || j.Reported == "") { // a way of a comparison has no report
		return text + ", as stored"
	}
	if j.Before != j.now {
		text += fmt.Sprintf("; the stored verdict was %s", cmp.Or(j.Before, "missing"))
	}
	if j.Reported != j.now && j.Reported != "" {
		text += fmt.Sprintf("; the verdict in report.json was %s", j.Reported)
	}
	return text
}

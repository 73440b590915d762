package render

import (
	"slices"

	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
)

// hasBrokenPromise reports whether a backup-tools step has failed the run. That step restores no cluster, and ends its scenario.
func hasBrokenPromise(r report.Report) bool {
	isOtherFailure := func(f verdict.Finding) bool { return f.Kind != verdict.BadTool }
	return claimState(r, string(verdict.CheckContract)) == verdict.Disproved &&
		!slices.ContainsFunc(failingFindings(r.Verdict.Findings), isOtherFailure)
}

// toolsAnswer replaces "Would it come back?" if hasBrokenPromise.
func toolsAnswer(r report.Report) Answer {
	first := primaryFinding(r)
	return Answer{Question: questionTools, Short: "NO", Class: report.Failed}.saying(first.Text, first.Parts)
}

// brokenToolLines returns a line for each finding about a backup tool that the answer lacks, and the other findings. Each is about a
// different promise, so none stands for another.
func brokenToolLines(r report.Report, findings []verdict.Finding) (lines []string, others []verdict.Finding) {
	for _, f := range findings {
		switch {
		case f.Kind != verdict.BadTool:
			others = append(others, f)
		case !answerShows(r, f):
			lines = append(lines, "  "+findingText(r, f))
		}
	}
	return lines, others
}

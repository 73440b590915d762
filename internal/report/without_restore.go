package report

import "fmt"

// withoutRestore qualifies a result that says nothing about the backup or the restore procedure.
const withoutRestore = "without a restore"

// PassedWithoutRestore reports whether the drill passed although nothing was restored, because the members restarted or continued on their
// own data.
func PassedWithoutRestore(r Report) bool { return r.Result() == Passed && r.continued() }

// lacksRestore reports whether the drill passed without the restore that it was meant to test. That deserves a warning, which a drill does
// not if the user has chosen a recovery without a restore.
func (r Report) lacksRestore() bool { return PassedWithoutRestore(r) && r.Kind.testsRestore() }

// testsRestore reports whether a restore is the subject of every run of the kind. In a rehearsal, the user selects the recovery.
func (k Kind) testsRestore() bool { return k != KindRehearsal }

// continued reports whether the recovered cluster is the old one. An external restore can reproduce the old cluster ID, so only the
// members' Raft logs, from which WentOn is derived, tell the two apart. The drill's own restores always use a new token.
func (r Report) continued() bool {
	if r.Runbook != nil {
		return r.Runbook.WentOn
	}
	return !r.fromBackup() && r.Identity.NewCluster != 0 && r.Identity.NewCluster == r.Identity.OldCluster
}

// color returns the result in whose color the report's result is shown.
func (r Report) color() Result { return colorOf(r.Result(), r.lacksRestore() || r.hasPassedAsKnown()) }

func colorOf(result Result, lacksRestore bool) Result {
	if lacksRestore {
		return NoVerdict
	}
	return result
}

// withoutGreen returns the answers of a drill that passed without a restore. The first is highlighted, and the others are neutral
// unless they have met a target.
func withoutGreen(answers []answer) []answer {
	for i := range answers {
		if answers[i].Class == Passed && len(answers[i].Targets) == 0 {
			answers[i].Class = ""
		}
	}
	answers[0].Class = NoVerdict
	return answers
}

// withoutRestoreSuffix returns the text that follows a count of passed drills, of which n restored nothing.
func withoutRestoreSuffix(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d %s)", n, withoutRestore)
}

// withoutRestoreNote returns the text that ends the one-line result of a drill.
func withoutRestoreNote(passedWithoutRestore bool) string {
	if !passedWithoutRestore {
		return ""
	}
	return "  (" + withoutRestore + ")"
}

// countWithoutRestore returns the number of drills that passed without the restore that they were meant to test.
func (s Summary) countWithoutRestore() (n int) {
	for _, r := range s.Drills {
		if r.lacksRestore() {
			n++
		}
	}
	return n
}

// heading implements Run.
func (s Summary) heading() string {
	switch n := s.countWithoutRestore(); {
	case s.Result() != Passed:
		return string(s.Result())
	case n == len(s.Drills):
		return string(Passed) + " " + withoutRestore
	default:
		return string(Passed) + withoutRestoreSuffix(n)
	}
}

// heading implements Run.
func (c Comparison) heading() string { return c.summaryOfTriedMethods().heading() }

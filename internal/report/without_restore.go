package report

import "fmt"

// withoutRestore qualifies a result that says nothing about the backup or the restore procedure.
const withoutRestore = "without a restore"

// PassedWithoutRestore reports whether the drill passed although nothing was restored, because the members restarted or continued on their
// own data.
func (r Report) PassedWithoutRestore() bool { return r.Result() == Passed && r.continued() }

// continued reports whether the recovered cluster is the old one. An external restore can reproduce the old cluster ID, so only the
// members' Raft logs, from which WentOn is derived, tell the two apart. The drill's own restores always use a new token.
func (r Report) continued() bool {
	if r.Runbook != nil {
		return r.Runbook.WentOn
	}
	return !r.fromBackup() && r.Identity.NewCluster != 0 && r.Identity.NewCluster == r.Identity.OldCluster
}

// color returns the result in whose color the report's result is shown. Green is reserved for a restore.
func (r Report) color() Result { return colorOf(r.Result(), r.PassedWithoutRestore()) }

func colorOf(result Result, passedWithoutRestore bool) Result {
	if passedWithoutRestore {
		return NoVerdict
	}
	return result
}

// withoutGreen returns the answers of a drill that passed without a restore. The first is highlighted, and the others are neutral.
func withoutGreen(answers []answer) []answer {
	for i := range answers {
		if answers[i].Class == Passed {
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

// countWithoutRestore returns the number of drills that passed without a restore.
func (s Summary) countWithoutRestore() (n int) {
	for _, r := range s.Drills {
		if r.PassedWithoutRestore() {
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

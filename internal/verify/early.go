package verify

import "slices"

// WithFirst returns the verdict with these findings before its own, and with the worse outcome. Each finding must be Damaged or
// Inconclusive. It is for findings that a drill makes beside the evidence.
func (v Verdict) WithFirst(found ...Finding) Verdict {
	for _, f := range found {
		if v.Outcome != Damaged {
			v.Outcome = f.Outcome
		}
	}
	v.Findings, v.FindingCount = slices.Concat(found, v.Findings), v.FindingCount+len(found)
	return v
}

// WithEnded adds that a member ended by itself, with this text. If the cause lies outside of etcd, the drill proves nothing.
func (v Verdict) WithEnded(member, text string, outside bool) Verdict {
	f := Finding{Kind: Ended, Outcome: Damaged, Member: member, Text: text}
	if outside {
		f.Outcome = Inconclusive
	}
	return v.WithFirst(f)
}

// Failed returns the verdict of a drill that ended with this finding, before there was evidence to judge.
func Failed(kind Kind, text string) Verdict {
	return Verdict{}.WithFirst(Finding{Kind: kind, Outcome: Damaged, Text: text})
}

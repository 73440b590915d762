package verify

import (
	"slices"
	"testing"
)

func TestJudgeInterruptionsReportsUnsafeStates(t *testing.T) {
	safe := []Leftover{
		{Start: Ending{Kind: Refused}, Again: &Ending{Kind: Complete}},
		{Number: 1, After: "mkdir member", Start: Ending{Kind: Complete}},
		{Number: 2, After: "create member/snap/db", Start: Ending{Kind: Waits}},
		{Number: 5, After: "mkdir staging", Start: Ending{Kind: OldData}},
	}
	if v := judgeInterruptions([]Interruption{{Leftovers: safe}}); v.Outcome != Intact || v.FindingCount != 0 {
		t.Errorf("only safe states: got %+v, want intact without findings", v)
	}
	if v := judgeInterruptions(nil); v.Outcome != Inconclusive {
		t.Errorf("no interruptions: got %s, want inconclusive", v.Outcome)
	}
	v := judgeInterruptions([]Interruption{
		{Leftovers: append(slices.Clone(safe), Leftover{Number: 3, After: "write member/snap/db", Start: Ending{Kind: Mute}},
			Leftover{Number: 4, After: "mkdir member/wal", Start: Ending{Kind: Refused}, Again: &Ending{Kind: Empty}})},
		{Beside: 2, PowerLoss: true, Leftovers: []Leftover{
			{Start: Ending{Kind: Empty, Member: "m1"}}, {Number: 1, After: "sync member", Start: Ending{Kind: Idle}},
		}},
	})
	var texts []string
	for _, f := range v.Findings {
		texts = append(texts, string(f.Kind)+": "+f.Text)
	}
	want := []string{
		"joins-empty: recovery never started: etcd joins the restored members without the old keys, and all members report healthy",
		"starts-empty: killed after mkdir member/wal, then rerun: etcd starts empty and accepts writes",
		"never-writes: killed after write member/snap/db: etcd starts and has a leader, but never accepts a write",
		"never-led: power lost after sync member: etcd starts, but never has a leader",
	}
	if v.Outcome != Damaged || !slices.Equal(texts, want) {
		t.Errorf("got %s with findings %q, want damaged with %q", v.Outcome, texts, want)
	}
}

func TestUnfinishedRerunHasNoVerdictUnlessAStateIsUnsafe(t *testing.T) {
	for start, want := range map[EndingKind]Outcome{Refused: Inconclusive, Empty: Damaged} {
		leftover := Leftover{Start: Ending{Kind: start}, Again: &Ending{Kind: Unfinished}}
		if v := judgeInterruptions([]Interruption{{Leftovers: []Leftover{leftover}}}); v.Outcome != want || v.FindingCount != 1 {
			t.Errorf("%s before the rerun: got %+v, want %s with one finding", start, v, want)
		}
	}
}

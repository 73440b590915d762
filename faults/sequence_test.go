package faults

import (
	"context"
	"errors"
	"testing"
)

// stubFault returns hitErr from Hit and counts the calls to Took.
type stubFault struct {
	killFault
	hitErr    error
	tookCalls int
}

func (f *stubFault) Hit(context.Context, Victim) error { return f.hitErr }

func (f *stubFault) Took(context.Context, Victim) error {
	f.tookCalls++
	return nil
}

func TestSequenceDoesNotWaitForFaultThatFailedToStart(t *testing.T) {
	failing := &stubFault{hitErr: errors.New("cannot start")}
	err := sequence{&stubFault{}, failing}.Took(t.Context(), Victim{})
	if !errors.Is(err, failing.hitErr) || failing.tookCalls != 0 {
		t.Errorf("got error %v and %d calls to Took, want %v and 0 calls", err, failing.tookCalls, failing.hitErr)
	}
}

func TestSequenceLeavesCorruptFilesUnlessItWipesThem(t *testing.T) {
	for name, want := range map[string]bool{"kill,damage": true, "damage,kill": true, "damage,wipe": false, "pause,kill": false} {
		fault, err := Parse(name, Count(1))
		if err != nil {
			t.Fatal(err)
		}
		if got := fault.Traits().Damages; got != want {
			t.Errorf("%s: Damages = %t, want %t", name, got, want)
		}
	}
}

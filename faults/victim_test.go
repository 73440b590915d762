package faults

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestRandomDurationIsDeterminedBySeed(t *testing.T) {
	first := Victim{Random: rand.New(rand.NewPCG(1, 0))}
	second := Victim{Random: rand.New(rand.NewPCG(1, 0))}
	if got, want := second.randomDuration(time.Second), first.randomDuration(time.Second); got != want {
		t.Errorf("got %s for the same seed, want %s", got, want)
	}
}

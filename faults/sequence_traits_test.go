package faults_test

import (
	"testing"

	"github.com/etcd-drill/etcd-drill/faults"
)

func TestSequenceDoesNotReviveItsVictims(t *testing.T) {
	for names, responds := range map[string]bool{"pause,partition": false, "pause,slow-network": false, "slow-disk,slow-network": true} {
		fault, err := faults.Parse(names, faults.All)
		if err != nil {
			t.Fatal(err)
		}
		if traits := fault.Traits(); traits.Answers != responds || traits.Bearable != responds {
			t.Errorf("%s: got Answers %t and Bearable %t, want %t", names, traits.Answers, traits.Bearable, responds)
		}
	}
}

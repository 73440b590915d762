package engine

import "testing"

func TestAnOutdatedTermDoesNotRuleOutAnElection(t *testing.T) {
	known := leadership{cluster: 1, term: 2, leader: "m1"}
	for leader, wantErr := range map[string]bool{"m1": false, "m2": true} {
		if missed, err := electionBetween(known, known, leader); missed != "" || (err != nil) != wantErr {
			t.Errorf("%s leads: got %q, %v; want an error: %t", leader, missed, err, wantErr)
		}
	}
}

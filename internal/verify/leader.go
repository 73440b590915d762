package verify

import "time"

// slowElection is the time without a leader above which checkLeader warns. A restored cluster normally elects a leader within 6 s of
// starting, or 12 s on an overloaded machine.
const slowElection = 30 * time.Second

// checkLeader warns if the restored cluster took unusually long to elect a leader.
func (j *judge) checkLeader() {
	if took := j.ev.Leaderless; took > slowElection {
		j.findings.hazard("the restored cluster had no leader for %s after it started. An election usually takes less than 10s",
			took.Round(time.Second))
	}
}

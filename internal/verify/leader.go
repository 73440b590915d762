package verify

import "time"

// slowElection is far longer than a restored cluster needs to elect a leader after it starts: 6 s, or 12 s on an overloaded machine.
const slowElection = 30 * time.Second

// checkLeader warns if the restored cluster took unusually long to elect a leader.
func (j *judge) checkLeader() {
	if took := j.ev.Leaderless; took > slowElection {
		j.findings.hazard("the restored cluster had no leader for %s after it started. An election usually takes less than 10s",
			took.Round(time.Second))
	}
}

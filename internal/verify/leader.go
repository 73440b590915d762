package verify

import (
	"time"

	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
)

// slowElection is the time without a leader above which checkLeader warns. A restored cluster normally elects a leader within 6 s of
// starting, or 12 s on an overloaded machine.
const slowElection = 30 * time.Second

// checkLeader warns if the restored cluster took unusually long to elect a leader.
func (j *judge) checkLeader() {
	if took := j.ev.Leaderless; took > election.Allow(slowElection, j.ev.ElectionTimeout) {
		j.findings.note("the restored cluster had no leader for %s after it started. An election usually takes less than %s",
			took.Round(time.Second), election.Allow(10*time.Second, j.ev.ElectionTimeout))
	}
}

package verify

import (
	"fmt"
	"time"
)

// MachineStall is a period in which etcd-drill's own timers did not fire on time, because the machine was overloaded or suspended.
type MachineStall struct {
	End      time.Time     `json:"end"`
	Duration time.Duration `json:"durationNanoseconds"` // measured with the monotonic clock
}

// maxRevocationDelay is how long after a stall a lease can still be renewed before the old leader revokes it. The leader looks for expired
// leases every 500 ms (server/lease/lessor.go, runLoop), and the revocation may have to wait up to 2 seconds for an election.
const maxRevocationDelay = 3 * time.Second

// ExplainedByStall reports whether the lease's Stall explains its early loss. A leader that resumes after a stall revokes the leases that
// have expired by its own clock, even if its successor has renewed them (docs/etcd-bugs/paused-leader.md). That requires all of:
//   - The lease was granted at least one TTL before it was lost.
//   - The lease existed for three quarters of its TTL during the stall. Clients renew a lease within the first quarter.
//   - The lease was lost right after the stall.
func (l LostLease) ExplainedByStall() bool {
	if l.Stall.Duration == 0 || l.GrantedAt.IsZero() {
		return false
	}
	oldEnough := l.SeenAt.Sub(l.GrantedAt) >= l.TTL
	longEnough := min(l.Stall.Duration, l.Stall.End.Sub(l.GrantedAt)) >= l.TTL*3/4
	renewedAt := l.SeenAt.Add(-l.Age)
	lostRightAfter := !l.SeenAt.Before(l.Stall.End) && renewedAt.Sub(l.Stall.End) <= maxRevocationDelay
	return oldEnough && longEnough && lostRightAfter
}

// allowForStall returns the finding about the lease's early loss, which is inconclusive if a stall explains it. l may be nil.
func (l *LostLease) allowForStall(f Finding) Finding {
	if l == nil || !l.ExplainedByStall() {
		return f
	}
	f.Outcome = Inconclusive
	f.Text += fmt.Sprintf(". This machine had just stalled for %s, which can trigger the known etcd bug \"paused-leader\": "+
		"a leader that resumes after a pause revokes renewed leases", seconds(l.Stall.Duration))
	f.Do = "Run the test again on a less busy machine"
	return f
}

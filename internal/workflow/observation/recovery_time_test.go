package observation

import (
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/internal/act/observe"
	"github.com/etcd-drill/etcd-drill/internal/backups/fetch"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// between returns an interruption between two times, in seconds, of which the observer missed the last paused seconds.
func between(from, to, paused int64) observe.Interruption {
	end := observe.Write{Sent: time.Unix(to, 0), Acknowledged: time.Unix(to, 0)}
	missed := time.Duration(paused) * time.Second
	return observe.Interruption{Start: time.Unix(from, 0), End: end, Paused: missed, PausedAtEnd: missed}
}

func TestRecoveryTimeAgainstATargetOfTenSeconds(t *testing.T) {
	type periods = []observe.Interruption
	handover := between(0, 1, 0)
	handover.Handover = true
	for name, c := range map[string]struct {
		state    observe.State
		err      error
		seconds  time.Duration // 0 if there is no recovery time
		excluded []bool
		want     report.Result
	}{
		"two restarts": {
			state:   observe.State{Outages: periods{between(0, 5, 0), between(20, 25, 0)}, Stalls: periods{between(10, 14, 0)}},
			seconds: 25, excluded: []bool{false, false, false}, want: report.Failed,
		},
		"empty cluster in between": {
			state:   observe.State{Outages: periods{handover, between(5, 9, 0)}},
			seconds: 9, excluded: []bool{false, false}, want: report.Passed,
		},
		"shorter stall": {
			state:   observe.State{Outages: periods{between(0, 5, 0)}, Stalls: periods{between(100, 104, 0)}},
			seconds: 5, excluded: []bool{false, true}, want: report.Passed,
		},
		"longer stall": {
			state:   observe.State{Outages: periods{between(0, 5, 0)}, Stalls: periods{between(100, 112, 0)}},
			seconds: 12, excluded: []bool{true, false}, want: report.Failed,
		},
		"longer gap": {
			state:   observe.State{Outages: periods{between(0, 1, 0)}, LongestGap: between(100, 102, 0)},
			seconds: 2, excluded: []bool{true, false}, want: report.Passed,
		},
		"the gap of the outage": {
			state:   observe.State{Outages: periods{between(0, 5, 0)}, LongestGap: between(0, 6, 0)},
			seconds: 5, excluded: []bool{false}, want: report.Passed,
		},
		"second cluster after a short outage": {
			state: observe.State{Outages: periods{between(-30, -25, 0), handover}}, excluded: []bool{true}, want: report.NoVerdict,
		},
		"second cluster after a long outage": {
			state: observe.State{Outages: periods{between(-30, -15, 0), handover}}, excluded: []bool{true}, want: report.Failed,
		},
		"short pause later": {
			state:   observe.State{Outages: periods{between(0, 5, 0)}, GapAtMost: 8 * time.Second},
			seconds: 5, excluded: []bool{false}, want: report.Passed,
		},
		"pause that could hide a miss": {
			state:   observe.State{Outages: periods{between(0, 5, 0)}, GapAtMost: 11 * time.Second},
			seconds: 5, excluded: []bool{false}, want: report.NoVerdict,
		},
		"unseen end within the target": {state: observe.State{Outages: periods{between(0, 9, 5)}}, excluded: []bool{false}, want: report.Passed},
		"unseen end around the target": {
			state: observe.State{Outages: periods{between(0, 12, 5)}}, excluded: []bool{false}, want: report.NoVerdict,
		},
		"unseen end after the target": {state: observe.State{Outages: periods{between(0, 20, 5)}}, excluded: []bool{false}, want: report.Failed},
		"second cluster":              {state: observe.State{Outages: periods{handover}}, want: report.NoVerdict},
		"rejected credentials":        {state: observe.State{Down: &observe.Interruption{}}, err: errRejected, want: report.NoVerdict},
	} {
		t.Run(name, func(t *testing.T) {
			logged := report.RTO{AtLeast: time.Minute}
			if span, found := outageSpan(c.state); found && c.state.Down == nil {
				logged = report.RTO{Complete: true, Total: span.Seen().AtMost()}
			}
			r := report.Report{RTO: qualifyRTO(logged, c.state, c.err)}
			got := report.EvaluateTargets(r, report.Goals{RTO: new(10 * time.Second)}).Targets[0]
			if r.RTO.Total != c.seconds*time.Second || got.Result() != c.want {
				t.Errorf("got %+v and %+v, want %d seconds and %v", r.RTO, got, c.seconds, c.want)
			}
			if !slices.EqualFunc(r.RTO.Outages, c.excluded, func(d report.Downtime, excluded bool) bool { return d.Excluded == excluded }) {
				t.Errorf("got the outages %+v, want these to be excluded: %v", r.RTO.Outages, c.excluded)
			}
		})
	}
}

func TestFindRejection(t *testing.T) {
	type members = []fetch.MemberStatus
	for name, c := range map[string]struct {
		members  members
		probeErr error
		rejected bool
	}{
		"new CA":                 {members: members{{Err: fetch.ErrUnreachable}, {Err: fetch.ErrUntrusted}}, rejected: true},
		"old client certificate": {members: members{{Err: fetch.ErrUnwelcome}}, rejected: true},
		"authentication enabled": {members: members{{Leader: 1}}, probeErr: rpctypes.ErrUserEmpty, rejected: true},
		"no leader":              {members: members{{Err: fetch.ErrUntrusted}, {}}},
		"down":                   {members: members{{Err: fetch.ErrUnreachable}}},
		"lost users":             {members: members{{Err: fetch.ErrPassword}}, probeErr: rpctypes.ErrAuthFailed},
	} {
		if err := findRejection(c.members, c.probeErr); (err != nil) != c.rejected {
			t.Errorf("%s: got %v, want a rejection: %t", name, err, c.rejected)
		}
	}
}

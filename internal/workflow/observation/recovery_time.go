package observation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/observe"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// precision is the largest uncertainty with which a recovery time is reported.
const precision = 2 * time.Second

// outageSpan returns the period that counts as the recovery time. It runs from the start of the first outage to the end of the last one,
// because a cluster that has to restart again had not recovered. If a stall is longer, it counts instead. After a handover, there is none.
func outageSpan(state observe.State) (span observe.Interruption, found bool) {
	outages := state.Outages
	if state.Down != nil {
		span = *state.Down
		if len(outages) > 0 {
			span = outages[0].Through(span)
		}
		return span, true
	}
	periods := stalls(state)
	switch {
	case endsWithHandover(state):
		return span, false
	case len(outages) == 1:
		periods = append(periods, outages[0])
	case len(outages) > 1:
		periods = append(periods, outages[0].Through(outages[len(outages)-1]))
	case len(periods) == 0:
		return span, false
	}
	return slices.MaxFunc(periods, func(a, b observe.Interruption) int { return cmp.Compare(a.Duration(), b.Duration()) }), true
}

// stalls returns the periods without writes in which no member restarted. However short it is, the longest gap is one of them if it has
// outlasted the outages, because a target must not be easier to meet with an outage than without one.
func stalls(state observe.State) []observe.Interruption {
	gap := state.LongestGap
	overlapsGap := func(i observe.Interruption) bool {
		return !i.Start.After(gap.End.Acknowledged) && !gap.Start.After(i.End.Acknowledged)
	}
	hasRecovered := len(state.Outages) > 0 && state.Down == nil && !endsWithHandover(state)
	if !hasRecovered || gap.Duration() == 0 || slices.ContainsFunc(slices.Concat(state.Stalls, state.Outages), overlapsGap) {
		return slices.Clone(state.Stalls)
	}
	return append(slices.Clone(state.Stalls), gap)
}

// endsWithHandover reports whether the final cluster began to serve while the cluster before it still did.
func endsWithHandover(state observe.State) bool {
	return state.Down == nil && len(state.Outages) > 0 && state.Outages[len(state.Outages)-1].Handover
}

// qualifyRTO adds the outages to the recovery time that follows from the event log, and removes what was not measured. err is the error
// with which the observation has ended.
func qualifyRTO(rto report.RTO, state observe.State, err error) report.RTO {
	span, _ := outageSpan(state)
	rto.Outages = listOutages(state, span)
	switch {
	case endsWithHandover(state) && len(rto.Outages) > 0:
		rto = rto.AsUnmeasured("the final cluster began to serve while the previous one still did, so only the earlier outages were measured")
		for _, outage := range rto.Outages {
			rto.AtLeast = max(rto.AtLeast, outage.Duration)
		}
		return rto
	case endsWithHandover(state):
		return rto.AsUnmeasured("the first cluster kept serving until the second one did, so there was no outage to measure")
	case errors.Is(err, errRejected):
		return rto.AsUnmeasured("etcd-drill's credentials were rejected, so the end of the outage was not observed")
	case state.Down != nil:
		return rto
	case span.Paused > precision:
		rto = rto.AsUnmeasured(fmt.Sprintf("etcd-drill itself did not run at the start or end of the outage, which lasted between %s and %s",
			human.Duration(span.Duration()), human.Duration(span.AtMost())))
		rto.AtLeast = span.Duration()
	}
	if span.Paused > 0 || state.GapAtMost > max(span.AtMost(), state.LongestGap.Duration()) {
		rto.AtMost = max(span.AtMost(), state.GapAtMost)
	}
	return rto
}

// describeOutage describes the outage as clients experienced it. They cannot tell a loss of quorum from unreachable members, so QuorumLost
// only means that no client could write, and every member counts as a victim.
func (o *Observation) describeOutage(span observe.Interruption) *evidence.Outage {
	seen := span.Seen()
	return &evidence.Outage{
		Effect:     "lost",
		SignalAt:   seen.Start,
		QuorumLost: true,
		Observed:   cmp.Or(seen.End.Sent, time.Now()).Sub(seen.Start),
		Victims:    o.oldNames(),
		Survivors:  []string{},
	}
}

// logOutage logs the events from which the recovery time is computed. Clients cannot tell the fault, its detection and the start of the
// recovery apart, so these events all get the time of the last acknowledged write.
func (o *Observation) logOutage(span observe.Interruption) error {
	seen := span.Seen()
	err := errors.Join(
		o.events.EmitAt(seen.Start, artifacts.EventSignalled, ""),
		o.events.EmitAt(seen.Start, artifacts.EventObserved, ""),
		o.events.EmitAt(seen.Start, artifacts.EventHandedOver, "outage"),
	)
	if seen.End.Sent.IsZero() {
		return errors.Join(err, o.events.Emit(artifacts.EventGaveUp, "%v", errDown))
	}
	return errors.Join(err,
		o.events.EmitAt(seen.End.Sent, artifacts.EventStarted, ""),
		o.events.EmitAt(seen.End.Sent, artifacts.EventRead, ""),
		o.events.EmitAt(seen.End.Acknowledged, artifacts.EventWritten, ""),
	)
}

// listOutages returns the outages and stalls that have ended, in chronological order. span is the result of outageSpan.
func listOutages(state observe.State, span observe.Interruption) (outages []report.Downtime) {
	ended := slices.Concat(stalls(state), state.Outages)
	if endsWithHandover(state) {
		ended = ended[:len(ended)-1]
	}
	slices.SortFunc(ended, func(a, b observe.Interruption) int { return a.Start.Compare(b.Start) })
	for _, outage := range ended {
		isLater := state.Down == nil && outage.End.Acknowledged.After(span.End.Acknowledged)
		outages = append(outages, report.Downtime{
			After:    outage.Seen().Start.Sub(ended[0].Seen().Start),
			Duration: outage.Duration(),
			Excluded: outage.Start.Before(span.Start) || isLater,
		})
	}
	return outages
}

// describePauses returns a note if etcd-drill itself has not run for a significant time.
func describePauses(state observe.State) []string {
	if state.Paused <= precision {
		return nil
	}
	return []string{"etcd-drill itself did not run for " + human.Duration(state.Paused) +
		". That time counts as an outage only if the cluster was down both before and after it"}
}

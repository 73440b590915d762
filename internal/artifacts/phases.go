package artifacts

import (
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// Phase is the time between two events.
type Phase struct {
	name string
	from EventName
	to   EventName
}

// Phases are the phases of a drill in its report. Those with both events are shown.
func Phases() []Phase {
	return []Phase{
		{report.PhaseStart, EventStarting, EventReady},
		{report.PhaseLoad, EventLoading, EventLoadStopped},
		{report.PhaseDisaster, EventSignalled, EventObserved},
		{report.PhaseRecover, EventObserved, EventAgreed},
		{report.PhaseRecover, EventObserved, EventReplaced},
		{report.PhaseProof, EventAgreed, EventJudged},
		{report.PhaseFence, EventFencing, EventFenced},
	}
}

// BackupPhases are the phases before the proof when a backup is tested.
func BackupPhases() []Phase {
	return []Phase{
		{report.PhaseTake, EventSaving, EventChecked},
		{report.PhasePrepare, EventChecked, EventPlanned},
		{report.PhaseRecover, EventPlanned, EventAgreed},
	}
}

// recoveryParts are the parts of the recovery time.
func recoveryParts() []Phase {
	return []Phase{
		{report.PartDetect, EventSignalled, EventObserved},
		{report.PartFetch, EventSaving, EventFetched},
		{report.PartCheck, EventFetched, EventChecked},
		{report.PartStop, EventStopping, EventAllDown},
		{report.PartRestore, EventPlanned, EventRestored},
		{report.PartStart, EventRestored, EventStarted},
		{report.PartElect, EventStarted, EventElected},
		{report.PartFirstRead, EventElected, EventRead},
		{report.PartFirstWrite, EventRead, EventWritten},
		{report.PartAgree, EventWritten, EventAgreed},
	}
}

// Took returns the phases that began and ended.
func (e *Events) Took(phases []Phase) []report.Phase {
	took := []report.Phase{}
	for _, p := range phases {
		from, to := e.At(p.from), e.At(p.to)
		if !from.IsZero() && !to.IsZero() {
			took = append(took, report.Phase{Name: p.name, StartedAt: from, Duration: to.Sub(from)})
		}
	}
	return took
}

// Recovery returns how long the recovery from a disaster took, and each part of it. A snapshot is fetched before the survivors are
// stopped, a copy of a database after that, so the parts are sorted by time.
func (e *Events) Recovery() report.RTO {
	if !e.At(EventHandedOver).IsZero() {
		return e.runbookRecovery()
	}
	signal := e.At(EventSignalled)
	if signal.IsZero() {
		return report.RTO{}
	}
	var steps []report.Timed
	for _, part := range recoveryParts() {
		from, to := e.At(part.from), e.At(part.to)
		if part.name == report.PartStart && from.IsZero() {
			from = e.At(EventPlanned) // a route without a restore
		}
		if !from.Before(signal) && !to.IsZero() {
			steps = append(steps, report.Timed{Name: part.name, From: from, To: to})
		}
	}
	slices.SortStableFunc(steps, func(a, b report.Timed) int { return a.From.Compare(b.From) })
	rto := report.NewRTO(signal, steps)
	if e.At(EventObserved).IsZero() {
		return rto
	}
	return e.bounded(rto)
}

// bounded returns the recovery time with its lower bound if the drill was given up.
func (e *Events) bounded(rto report.RTO) report.RTO {
	switch end := e.At(EventGaveUp); {
	case end.IsZero():
	case rto.Complete:
		rto.AtLeast = rto.Total
	default:
		rto.AtLeast = max(end.Sub(rto.SignalAt), 0)
	}
	return rto
}

// BackupRecovery returns how long the recovery from a backup took, from opening it. A snapshot of a running cluster counts from when it is
// saved, because after a disaster there is none to save. Making etcd available is not part of the recovery, but happens after the check of
// the backup, which decides the version. So the parts before it are moved up to those after it.
func (e *Events) BackupRecovery(living bool) report.RTO {
	if !e.At(EventHandedOver).IsZero() {
		return e.runbookRecovery()
	}
	there := EventSaving
	if living {
		there = EventFetched
	}
	began, planned := e.At(there), e.At(EventPlanned)
	if began.IsZero() || planned.IsZero() {
		return report.RTO{}
	}
	prepared := planned.Sub(e.At(EventChecked))
	var steps []report.Timed
	for _, part := range e.Took(recoveryParts()) {
		from := part.StartedAt
		if from.Before(began) {
			continue
		}
		if from.Before(planned) {
			from = from.Add(prepared)
		}
		steps = append(steps, report.Timed{Name: part.Name, From: from, To: from.Add(part.Duration)})
	}
	return e.bounded(report.NewRTO(began.Add(prepared), steps))
}

// runbookRecovery returns how long the runbook of the user took, by its steps. The work of the drill between the disaster and the runbook
// does not count.
func (e *Events) runbookRecovery() report.RTO {
	began, tried, written := e.At(EventHandedOver), e.At(EventRead), e.At(EventWritten)
	signal := e.Disaster()
	var steps []report.Timed
	if signal.Before(began) {
		steps = append(steps, report.Timed{Name: report.PartDetect, From: signal, To: began})
	}
	end := tried
	if end.IsZero() {
		end = e.At(EventRunbookEnded)
	}
	var marks []Event
	for _, event := range e.events() {
		if (event.Name == EventHandedOver || event.Name == EventStep) && event.At.Before(end) { // a second restore is not timed
			marks = append(marks, event)
		}
	}
	slices.SortStableFunc(marks, func(a, b Event) int { return a.At.Compare(b.At) }) // the commands of people are logged at the end
	for i, mark := range marks {
		to := end
		if i+1 < len(marks) {
			to = marks[i+1].At
		}
		if to.After(mark.At) {
			steps = append(steps, report.Timed{Name: mark.Text, From: mark.At, To: to})
		}
	}
	if !written.IsZero() {
		steps = append(steps, report.Timed{Name: report.PartFirstWrite, From: tried, To: written})
	}
	return e.bounded(report.NewRTO(signal, steps))
}

// Disaster returns the start of a recovery by a runbook: the start of the runbook, less the time in which the disaster was detected.
func (e *Events) Disaster() time.Time {
	return e.At(EventHandedOver).Add(-e.At(EventObserved).Sub(e.At(EventSignalled)))
}

// events returns what happened so far.
func (e *Events) events() []Event {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.all)
}

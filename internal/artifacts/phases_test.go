package artifacts

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/report"
)

// If a timeout or the user aborts the run, the time without an acknowledged write is a lower bound on the RTO.
func TestAbortedRunReportsLowerBoundOnRTO(t *testing.T) {
	lost := []EventName{EventSignalled, EventObserved}
	for name, c := range map[string]struct {
		events []EventName // one per second
		want   time.Duration
	}{
		"no write":          {append(lost, EventPlanned, EventGaveUp), 3 * time.Second},
		"runbook, no write": {append(lost, EventStopping, EventHandedOver, EventGaveUp), 2 * time.Second}, // includes 1s until quorum loss
		"runbook, write":    {append(lost, EventHandedOver, EventRead, EventWritten, EventGaveUp), 3 * time.Second},
		"not aborted":       {append(lost, EventHandedOver), 0},
		"quorum not lost":   {[]EventName{EventSignalled, EventGaveUp}, 0},
		"no handover":       {[]EventName{EventReady, EventGaveUp}, 0},
	} {
		e := &Events{Out: io.Discard}
		for second, event := range c.events {
			if err := e.EmitAt(time.Unix(int64(second), 0), event, ""); err != nil {
				t.Fatal(err)
			}
		}
		if got := e.Recovery().AtLeast; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestLoadingADatabaseBelongsToTheStart(t *testing.T) {
	for name, c := range map[string]struct {
		events       []EventName // one per second, after the restore
		start, elect time.Duration
	}{
		"loading was observed":     {[]EventName{EventStarted, EventLoaded, EventElected, EventRead}, 2 * time.Second, time.Second},
		"an earlier release":       {[]EventName{EventStarted, EventWarning, EventElected, EventRead}, time.Second, 2 * time.Second},
		"only in a later recovery": {[]EventName{EventStarted, EventElected, EventRead, EventLoaded}, time.Second, time.Second},
	} {
		e := &Events{}
		before := []EventName{EventSignalled, EventObserved, EventSaving, EventFetched, EventChecked, EventPlanned, EventRestored}
		for second, event := range slices.Concat(before, c.events, []EventName{EventWritten}) {
			e.logged = append(e.logged, Event{At: time.Unix(int64(second), 0), Name: event})
		}
		for total, rto := range map[time.Duration]report.RTO{11 * time.Second: e.Recovery(), 8 * time.Second: e.BackupRecovery(false)} {
			parts := map[string]time.Duration{}
			for _, part := range rto.Parts {
				parts[part.Name] = part.Duration
			}
			if rto.Total != total || parts[report.PartStart] != c.start || parts[report.PartElect] != c.elect || e.Election() != c.elect {
				t.Errorf("%s: got %+v, want %s with %s to start and %s to elect", name, rto, total, c.start, c.elect)
			}
		}
	}
}

func TestStepDurationCoversOnlyFirstRecovery(t *testing.T) {
	var began time.Time
	e := &Events{Out: io.Discard}
	for _, event := range []struct {
		after int
		name  EventName
		text  string
	}{
		{1, EventHandedOver, "runbook"}, {2, EventStep, "start etcd"}, {4, EventRead, ""}, {5, EventWritten, ""},
		{20, EventHandedOver, "runbook"}, {21, EventStep, "start etcd"}, {23, EventRead, ""}, {24, EventWritten, ""}, // the second restore
	} {
		if err := e.EmitAt(began.Add(time.Duration(event.after)*time.Second), event.name, "%s", event.text); err != nil {
			t.Fatal(err)
		}
	}
	rto := e.Recovery()
	if len(rto.Parts) != 3 || rto.Parts[1].Name != "start etcd" || rto.Parts[1].Duration != 2*time.Second || rto.Gap != 0 {
		t.Errorf(`got %+v, want 3 parts without a gap, with "start etcd" second and lasting 2s`, rto)
	}
}

func TestProlongedConfirmationDoesNotCount(t *testing.T) {
	for name, after := range map[string][]EventName{
		"restore": {EventPlanned, EventRestored, EventRead, EventWritten, EventGaveUp},
		"heal":    {EventHealed, EventRead, EventWritten, EventGaveUp},
		"runbook": {EventStopping, EventHandedOver, EventRead, EventWritten, EventGaveUp},
	} {
		logWith := func(second EventName) *Events {
			e := &Events{}
			for i, event := range append([]EventName{EventSignalled, second, EventObserved}, after...) {
				e.logged = append(e.logged, Event{At: time.Unix(int64(i), 0), Name: event})
			}
			return e
		}
		whole := logWith(EventStruck).Recovery()
		got := logWith(EventStillConfirming).Recovery()
		last := got.Parts[len(got.Parts)-1]
		isDeducted := got.Total == whole.Total-time.Second && got.AtLeast == got.Total && last.After+last.Duration == got.Total
		if !isDeducted || got.Uncounted != time.Second || got.Gap != whole.Gap || !got.SignalAt.Equal(whole.SignalAt) {
			t.Errorf("%s: got %+v, want one second less than %+v", name, got, whole)
		}
	}
}

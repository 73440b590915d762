package artifacts

import (
	"fmt"
	"slices"
	"time"
)

// Interruption describes what --during interrupted, or returns "" if nothing was interrupted.
func (e *Events) Interruption(isRestore bool) string {
	return describeInterruption(e.loggedEvents(), isRestore)
}

func describeInterruption(events []Event, isRestore bool) string {
	i := slices.IndexFunc(events, func(e Event) bool { return e.Name == EventEntered })
	if i < 0 {
		return ""
	}
	entered := events[i]
	for _, e := range events[i+1:] {
		switch {
		case isRestore && e.Name == EventPlanned: // the second plan follows the interruption
			return fmt.Sprintf("the first attempt to restore and start the members was killed after %s, and the restore was repeated",
				e.At.Sub(entered.At).Round(time.Millisecond))
		case !isRestore && e.Name == EventStruck:
			return "the fault was injected after this operation had started: " + entered.Text
		}
	}
	return ""
}

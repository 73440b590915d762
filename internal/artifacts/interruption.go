package artifacts

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Interruption describes what --during interrupted, or returns "" if nothing was interrupted.
func (e *Events) Interruption() string { return describeInterruption(e.loggedEvents()) }

func describeInterruption(events []Event) string {
	i := slices.IndexFunc(events, func(e Event) bool { return e.Name == EventEntered })
	if i < 0 {
		return ""
	}
	entered := events[i]
	isRestore := strings.HasPrefix(entered.Text, "restore,")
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

package artifacts

import (
	"errors"
	"io"
	"testing"
)

func TestCloseReportsALostEvent(t *testing.T) {
	_, broken := io.Pipe()
	if err := broken.Close(); err != nil {
		t.Fatal(err)
	}
	events := Events{Out: broken}
	if err := events.Emit(EventStruck, ""); !errors.Is(err, io.ErrClosedPipe) {
		t.Fatalf("got %v, want the write error", err)
	}
	events.Out = io.Discard // the disk works again
	if err := events.Emit(EventResumed, ""); err != nil {
		t.Fatal(err)
	}
	if err := events.Close(); !errors.Is(err, ErrEventsLost) {
		t.Errorf("got %v, want ErrEventsLost", err)
	}
}

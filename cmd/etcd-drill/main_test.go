package main

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestRepeatedSignalsAreDebounced(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		delay    time.Duration // between the two signals
		wantQuit bool
	}{
		"GNU timeout signals the process, and then its group": {delay: time.Millisecond},
		"the user presses Ctrl-C again":                       {delay: signalDebounce, wantQuit: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				signals := make(chan os.Signal)
				interrupts := 0
				quits := 0
				go handleSignals(signals, func() { interrupts++ }, func() { quits++ })
				signals <- syscall.SIGTERM
				<-time.After(c.delay)
				signals <- syscall.SIGTERM
				synctest.Wait()
				if interrupts != 1 || (quits == 1) != c.wantQuit {
					t.Errorf("got %d interrupts and %d quits, want 1 interrupt, and a quit only after signalDebounce", interrupts, quits)
				}
				if !c.wantQuit {
					close(signals)
				}
			})
		})
	}
}

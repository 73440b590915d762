package main

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestRepeatedSignalsAreDebounced(t *testing.T) {
	for name, c := range map[string]struct {
		after time.Duration // the first signal
		leave bool
	}{
		"GNU timeout signals the program, and then its group": {after: time.Millisecond},
		"the user presses Ctrl-C again":                       {after: signalDebounce, leave: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				signals := make(chan os.Signal)
				interrupted := 0
				left := 0
				go handleSignals(signals, func() { interrupted++ }, func() { left++ })
				signals <- syscall.SIGTERM
				<-time.After(c.after)
				signals <- syscall.SIGTERM
				synctest.Wait()
				if interrupted != 1 || (left == 1) != c.leave {
					t.Errorf("interrupted %d times, left %d times, want 1", interrupted, left)
				}
				if !c.leave {
					close(signals)
				}
			})
		})
	}
}

package userscript

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestHostLetsScriptsCleanUp(t *testing.T) {
	// The trap takes a while, so that a wrapper exits first.
	const cleansUp = `trap 'sleep 0.2; touch cleaned; exit 1' TERM; echo ::step::ready; while :; do sleep 0.1; done`
	for name, c := range map[string]struct {
		lines       string
		interrupted bool
	}{
		"an interrupted script": {lines: cleansUp, interrupted: true},
		"behind a wrapper":      {lines: `sh -c "$INNER"; exit`, interrupted: true},
		"in the background":     {lines: `sh -c "$INNER" &`},
	} {
		host := &Host{RunID: rand.Text(), Guard: []string{"/bin/sh", "-c", "read -r line"}}
		ctx, cancel := context.WithCancel(t.Context())
		ready := make(chan struct{})
		script := shellScript(t, c.lines)
		script.Site = host
		script.Env = []string{"INNER=" + cleansUp}
		script.Step = func(string) {
			if c.interrupted {
				cancel()
			}
			close(ready)
		}
		if _, err := script.Run(ctx); errors.Is(err, context.Canceled) != c.interrupted {
			t.Fatalf("%s: got %v", name, err)
		}
		<-ready
		cancel()
		closeErr := host.Close(t.Context())
		if _, err := os.Stat(filepath.Join(script.Dir, "cleaned")); err != nil || closeErr != nil {
			t.Errorf("%s: got %v, %v; want the trap to have run", name, err, closeErr)
		}
	}
}

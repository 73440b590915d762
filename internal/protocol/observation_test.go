package protocol

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestAwaitEnd(t *testing.T) {
	const first = `{"protocol":1,"version":"v1.2.3"}` + "\n"
	for name, c := range map[string]struct {
		input     string
		inCleanup bool
		rejected  int
	}{
		"finish":                     {"finish\ncleanup\n", false, 0},
		"cleanup":                    {"cleanup\r\nfinish\n", true, 0},
		"cleanup without line break": {"cleanup", true, 0},
		"steps and mistakes":         {"kill: m1\n\nfinsh\n\xff\nfinish\n", false, 4},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			var out strings.Builder
			inCleanup, err := AwaitEnd(ctx, ReadObservation(strings.NewReader(c.input), cancel), NewOutput(&out, "v1.2.3"))
			rest, isReady := strings.CutPrefix(out.String(), first)
			if err != nil || inCleanup != c.inCleanup || !isReady || strings.Count(rest, `{"error":`) != c.rejected {
				t.Errorf("got %t, %v and the output %q, want %t and %d errors", inCleanup, err, out.String(), c.inCleanup, c.rejected)
			}
		})
	}
}

func TestAwaitEndNeedsALastRequest(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	_, err := AwaitEnd(ctx, ReadObservation(strings.NewReader("clean"), cancel), NewOutput(new(strings.Builder), ""))
	if !errors.Is(err, ErrInputEnded) {
		t.Errorf("got %v, want the end of the input", err)
	}
}

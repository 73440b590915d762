package problem

import (
	"errors"
	"fmt"
	"testing"
)

func TestReasonOmitsOnlyTheClass(t *testing.T) {
	usage, unsupported := errors.New("invalid usage"), errors.New("not supported")
	noDisk := Classify(unsupported, errors.New("no disk"))
	for want, err := range map[string]error{
		"no disk":                   noDisk,
		"no disk; add one":          Next(noDisk, "add one"),
		"no disk\n--fault: no disk": errors.Join(noDisk, fmt.Errorf("--fault: %w", noDisk)),
		"invalid usage: no disk":    Classify(usage, noDisk),
		"not supported: a quote":    Classify(unsupported, errors.New("not supported: a quote")),
		"not supported":             unsupported,
	} {
		if got := Reason(err, unsupported); got != want || !errors.Is(err, unsupported) {
			t.Errorf("got the reason %q for %q, want %q and an error that wraps the class", got, err, want)
		}
	}
}

func TestClassifyKeepsTheParts(t *testing.T) {
	err := Classify(errors.New("invalid usage"), Next(errors.New("no disk"), "add one"))
	if got, want := Of(err), (Parts{Problem: "invalid usage: no disk", Next: "Add one"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

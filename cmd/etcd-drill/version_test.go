package main

import (
	"runtime/debug"
	"testing"
)

func TestVersionIsTheTagOrTheRevision(t *testing.T) {
	for built, want := range map[string]string{
		"v0.2.0":                             "v0.2.0",
		"v0.2.0+dirty":                       "v0.2.0+dirty",
		"v0.0.0-20261222100812-a24684d1c0de": "a24684d1c0de",
		"v0.2.1-0.20261222100812-a24684d1c0de+dirty": "a24684d1c0de+dirty",
		"(devel)": "devel",
		"":        "devel",
	} {
		if got := buildVersion(&debug.BuildInfo{Main: debug.Module{Version: built}}); got != want {
			t.Errorf("built as %q: got %q, want %q", built, got, want)
		}
	}
}

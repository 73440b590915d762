package main

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestDurationFlag(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"60s": time.Minute, "1.5m": 90 * time.Second, "1h30m": 90 * time.Minute, "7d": 168 * time.Hour, "0": 0, " 2m ": 2 * time.Minute,
		"1d12h": 36 * time.Hour, "1.5d": 36 * time.Hour, "2w": 14 * 24 * time.Hour, "1y": 365 * 24 * time.Hour, "30m1h": 90 * time.Minute,
	} {
		var got duration
		if err := got.Set(text); err != nil || time.Duration(got) != want {
			t.Errorf("%q: got %s, %v, want %v", text, &got, err, want)
		}
	}
	for text, hint := range map[string]string{
		"60": "60s, 60m or 60d", "60 s": "must be a duration", "1min": "must be a duration",
		"1,5m": "must be a duration", "": "must be a duration", "-2d": "must be a duration", "12h1d": "must be a duration",
		"999y": "must be a duration",
	} {
		var got duration
		if err := got.Set(text); err == nil || !strings.Contains(err.Error(), hint) {
			t.Errorf("%q: got %s, %v, want %q", text, &got, err, hint)
		}
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	var none, some time.Duration
	durationVar(flags, &none, "none", 0, "a time")
	durationVar(flags, &some, "some", time.Minute, "a time")
	if usage := flags.FlagUsages(); some != time.Minute || strings.Count(usage, "default") != 1 || !strings.Contains(usage, "default 1m0s") {
		t.Errorf("got value %s and usage %q, want %v and exactly one default, %q", some, usage, time.Minute, "default 1m0s")
	}
}

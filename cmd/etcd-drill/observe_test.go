package main

import (
	"errors"
	"slices"
	"testing"
)

func TestObserveUsageErrors(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{
		"command without --":   {"true"},
		"nothing after --":     {"--"},
		"empty command":        {"--", ""},
		"missing command":      {"--", "./no-such-script"},
		"two URLs and command": {"http://127.0.0.1:2", "--", "true"},
		"no members":           {"--members", "0"},
		"negative loss":        {"--max-lost", "-1"},
		"zero recovery time":   {"--rto", "0s"},
	} {
		root := newRoot(newProcess(t))
		root.SetArgs(append([]string{"observe", "http://127.0.0.1:1", "--write-to-it"}, args...))
		if err := root.ExecuteContext(t.Context()); !errors.As(err, new(usageError)) {
			t.Errorf("%s: got %v, want a usage error", name, err)
		}
	}
}

func TestHomeIsNotExpandedInCommand(t *testing.T) {
	t.Parallel()
	args := []string{"observe", "URL", "--", "./test", "--dir=~/data"}
	if got := expandHome(&process{env: []string{"HOME=/home/me"}}, args); !slices.Equal(got, args) {
		t.Errorf("got %q, want %q", got, args)
	}
}

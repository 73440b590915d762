package harness

import (
	"slices"
	"testing"
)

func TestTrimStackTraces(t *testing.T) {
	trace := []string{`{"level":"panic","msg":"no space"}`, "panic: no space", "", "goroutine 1 [running]:", "\tmain.go:31"}
	for name, c := range map[string]struct{ lines, want []string }{
		"panic":                  {trace, trace[:2]},
		"fatal error":            {[]string{"x", "fatal error: fault", "[signal SIGBUS]", "goroutine 7:"}, []string{"x", "fatal error: fault"}},
		"no stack trace":         {[]string{"{}", "etcd ended"}, []string{"{}", "etcd ended"}},
		"panic before a restart": {append(slices.Clone(trace), "{}", "bad flag"), append(slices.Clone(trace), "{}", "bad flag")},
	} {
		if got := trimStackTraces(c.lines); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

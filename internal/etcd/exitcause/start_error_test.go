package exitcause

import (
	"strings"
	"testing"
)

func TestAFailedStartIsExplainedByItsFirstError(t *testing.T) {
	const (
		start  = `{"level":"info","msg":"starting an etcd server"}` + "\n"
		ready  = `{"level":"info","msg":"ready to serve client requests"}` + "\n"
		failed = `{"level":"error","msg":"bootstrap failed","error":"incompatible","stacktrace":"etcdserver.NewServer"}` + "\n"
		closed = `{"level":"error","msg":"verification of persisted state failed","error":"no WAL"}` + "\n" +
			`{"level":"fatal","msg":"Verification failed","error":"no WAL","stacktrace":"verify.MustVerifyIfEnabled"}` + "\n"

		cause     = "error: bootstrap failed: incompatible"
		assertion = "fatal: Verification failed: no WAL"
	)
	for name, c := range map[string]struct{ log, first, stack string }{
		"failed start":      {start + failed + closed, cause, cause},
		"failed restart":    {start + ready + start + failed + closed, cause, cause},
		"error while ready": {start + ready + failed + closed, "", assertion},
		"earlier start":     {start + failed + start + closed, "error: verification of persisted state failed: no WAL", assertion},
	} {
		if got := StartError(c.log); got != c.first {
			t.Errorf("%s: got the first error %q, want %q", name, got, c.first)
		}
		if stacks := Stacks(strings.Split(c.log, "\n")); len(stacks) != 1 || stacks[0].Message != c.stack {
			t.Errorf("%s: got the stacks %+v, want one for %q", name, stacks, c.stack)
		}
	}
}

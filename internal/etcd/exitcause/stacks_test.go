package exitcause

import (
	"slices"
	"strings"
	"testing"
)

func TestStacks(t *testing.T) {
	log := `{"level":"warn","msg":"slow","stacktrace":"a.slow\n\tslow.go:1"}
{"level":"fatal","msg":"no revision","stacktrace":"mvcc.(*txn).rangeKeys\n\ttxn.go:1\nmvcc.(*txn).Range\n\ttxn.go:2"}
fatal error: concurrent map writes

goroutine 7 [running]:
runtime.throw({0x1})
	panic.go:1
lease.(*lessor).Grant(0x0)
	lessor.go:9 +0x1

goroutine 8 [select]:
other.run()`
	got := Stacks(strings.Split(log, "\n"))
	if len(got) != 2 {
		t.Fatalf("got %+v, want 2 stacks", got)
	}
	if s := got[0]; s.IsRuntimeError || s.Line != 1 || !slices.Equal(s.Frames, []string{"mvcc.(*txn).rangeKeys", "mvcc.(*txn).Range"}) {
		t.Errorf("got %+v for the logged error", s)
	}
	if s := got[1]; !s.IsRuntimeError || !slices.Equal(s.Frames, []string{"lease.(*lessor).Grant"}) || !strings.HasSuffix(s.Text, "+0x1") {
		t.Errorf("got %+v for the runtime error", s)
	}
}

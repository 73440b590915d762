package exitcause

import (
	"strings"
	"testing"
)

func TestCrash(t *testing.T) {
	const (
		nilDereference = "panic: runtime error: invalid memory address or nil pointer dereference"
		stack          = "\n\ngoroutine 7 [running]:\nruntime.throw({0x1, 0x2})\n\tpanic.go:1\nbackend.(*tx).put(0x0)\n\ttx.go:9 +0x1\n\n" +
			"goroutine 8 [select]:\nother.run()\n"
		restart = `{"level":"info","msg":"starting an etcd server"}` + "\n"
	)
	tests := []struct{ name, log, want string }{
		{"no exit", restart, ""},
		{"nil dereference before a restart", nilDereference + "\n[signal SIGSEGV]" + stack + restart, nilDereference + "\nbackend.(*tx).put"},
		{"concurrent map writes", "fatal error: concurrent map writes" + stack, "fatal error: concurrent map writes\nbackend.(*tx).put"},
		{"closed channel", "panic: close of closed channel", "panic: close of closed channel"},
		{"recovered and logged", `{"level":"fatal","msg":"defrag","panic":"runtime error: nil"}`, "fatal: defrag: runtime error: nil"},
		{"deliberate exit", `{"level":"fatal","msg":"failed to commit tx","error":"no space left on device"}`, ""},
		{"deliberate panic", "panic: input/output error\n\t" + nilDereference + stack, ""},
		{"out of memory", "fatal error: runtime: out of memory" + stack, ""},
		{"unreadable mapped file", "unexpected fault address 0x7f\nfatal error: fault\n[signal SIGBUS: bus error]" + stack, ""},
		{"crash after an allowed exit", "fatal error: fault\n[signal SIGBUS: bus error]" + stack + nilDereference, nilDereference},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got, err := Crash(strings.NewReader(test.log)); got != test.want || err != nil {
				t.Errorf("Crash() = %q, %v; want %q", got, err, test.want)
			}
		})
	}
}

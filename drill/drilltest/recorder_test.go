package drilltest_test

import (
	"fmt"
	"strings"
	"testing"
)

// fatalRecorder records what a test logs, and turns a fatal error into a panic that failure recovers.
type fatalRecorder struct {
	testing.TB
	logged []string
}

type fatalMessage string

func (f *fatalRecorder) Log(args ...any) { f.logged = append(f.logged, fmt.Sprint(args...)) }

func (f *fatalRecorder) Fatal(args ...any) { panic(fatalMessage(fmt.Sprint(args...))) }

func (f *fatalRecorder) Fatalf(format string, args ...any) { f.Fatal(fmt.Sprintf(format, args...)) }

// requireFailure requires that call ends the test of a fatalRecorder with a message that contains want.
func requireFailure(t *testing.T, want string, call func()) {
	t.Helper()
	defer func() {
		t.Helper()
		recovered := recover()
		if message, _ := recovered.(fatalMessage); !strings.Contains(string(message), want) {
			t.Errorf("got the failure %v, want one with %q", recovered, want)
		}
	}()
	call()
}

func value[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

package ownrecovery

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
)

// directRunner runs a command without a guard.
type directRunner struct{}

func (directRunner) RunProgram(_ context.Context, command *exec.Cmd) error {
	err := command.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return &harness.ExitError{Code: exit.ExitCode()}
	}
	return err
}

// callShell calls a restore command that consists of the given lines.
func callShell(t *testing.T, log, lines string) error {
	t.Helper()
	code := Command[RestoreRequest]("restore.sh", func(context.Context, string) (userscript.Script, error) {
		return userscript.Script{Site: directRunner{}, Command: []string{"/bin/sh", "-c", lines}, Log: log}, nil
	})
	return code.Call(t.Context(), time.Hour, "", RestoreRequest{})
}

func TestALongLineDoesNotDisplaceTheLastOne(t *testing.T) {
	err := callShell(t, filepath.Join(t.TempDir(), "log"), "printf '%0999d\\n' 0; echo no such bucket; exit 1")
	if outcome(err) != "FAILED" || !strings.HasSuffix(err.Error(), "no such bucket") {
		t.Errorf("got %v, want the last line", err)
	}
}

func TestOnlyTheFailedCallCanShowALimit(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	for _, call := range []struct{ lines, want string }{
		{lines: "echo too many open files, retrying", want: "PASSED"},
		{lines: "echo no such bucket; exit 1", want: "FAILED"},
		{lines: "echo No space left on device; seq 9; exit 1", want: "NO VERDICT"},
		{lines: "echo too many open files; echo giving up; exit 1", want: "NO VERDICT"},
	} {
		if err := callShell(t, log, call.lines); outcome(err) != call.want {
			t.Errorf("%s: got %s (%v), want %s", call.lines, outcome(err), err, call.want)
		}
	}
}

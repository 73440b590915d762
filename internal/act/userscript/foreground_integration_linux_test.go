//go:build integration

package userscript

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// testReadyTimeout gives WaitForeground a grace period of 300 ms.
const testReadyTimeout = 900 * time.Millisecond

var errRunbookExited = errors.New("the runbook exited")

// startRunbook starts a runbook in dir, and returns its host. If the runbook exits with code 7, the context's cause is errRunbookExited.
//
// The command "etcd server" stands in for a member, and "etcd relay" for one that logs the lines in a named pipe.
func startRunbook(t *testing.T, dir, interpreter, text string) (context.Context, *Host) {
	t.Helper()
	needs.Tool(t, interpreter)
	err := errors.Join(
		os.Symlink("/bin/sh", filepath.Join(dir, "etcd")),
		os.WriteFile(filepath.Join(dir, "server"), []byte("echo ready; sleep 1000 >&- 2>&-; exit"), 0o600),
		os.WriteFile(filepath.Join(dir, "relay"), []byte("while read line; do echo $line; done <>lines"), 0o600),
		os.WriteFile(filepath.Join(dir, "runbook"), []byte(text), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	limited, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	ctx, stop := context.WithCancelCause(limited)
	script := shellScript(t, "")
	script.Command = []string{interpreter, "runbook"}
	script.Dir = dir
	script.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
	go func() {
		if result, err := script.Run(ctx); result.Code() != 7 {
			stop(err)
		}
		stop(errRunbookExited)
	}()
	return ctx, script.Host
}

// watchRunbook starts a runbook and returns the result of WaitForeground.
func watchRunbook(t *testing.T, interpreter, text string, endpoints []string, writable <-chan struct{}) error {
	t.Helper()
	ctx, host := startRunbook(t, t.TempDir(), interpreter, text)
	return WaitForeground(ctx, host, endpoints, writable, testReadyTimeout)
}

func alreadyWritable() <-chan struct{} {
	writable := make(chan struct{})
	close(writable)
	return writable
}

const pythonImports = "import subprocess as s, sys, threading, time\netcd = ['etcd', 'server']\n"

func TestRunbookThatKeepsEtcdInForeground(t *testing.T) {
	for name, runbook := range map[string]struct{ interpreter, text string }{
		"exec":                 {"sh", "exec etcd server"},
		"last command":         {"sh", "etcd server & etcd server; exit"},
		"wait":                 {"sh", "etcd server & etcd server & wait"},
		"wait with a trap":     {"bash", "trap 'echo done' EXIT; etcd server & wait $!"},
		"pipe":                 {"sh", "etcd server 2>&1 | tee log | cat"},
		"process substitution": {"bash", "etcd server > >(tee log); exit"},
		"Perl":                 {"perl", "system('etcd', 'server')"},
		"Python":               {"python3", pythonImports + "s.run(etcd)"},
		"Python with output":   {"python3", pythonImports + "s.run(etcd, capture_output=True)"},
		"Python with lines":    {"python3", pythonImports + "for line in s.Popen(etcd, stdout=s.PIPE).stdout: print(line)"},
		"Python with threads":  {"python3", pythonImports + "t = threading.Thread(target=s.run, args=[etcd]); t.start(); t.join()"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if err := watchRunbook(t, runbook.interpreter, runbook.text, nil, alreadyWritable()); err != nil {
				t.Errorf("got %v, want etcd to be found in the foreground", err)
			}
		})
	}
}

// Each runbook fails after more than twice the ready timeout.
func TestRunbookThatFailsLateIsAwaited(t *testing.T) {
	const background = pythonImports + "p = s.Popen(etcd)\n"
	for name, runbook := range map[string]struct{ interpreter, text string }{
		"sleep":           {"sh", "etcd server & sleep 2.5; exit 7"},
		"wait for a step": {"sh", "etcd server & sleep 2.5 & wait $!; exit 7"},
		"pipe":            {"sh", "etcd server & (sleep 2.5 &) | cat; exit 7"},
		"built-in read":   {"bash", "etcd server & mkfifo fifo; read -t 2.5 <>fifo; exit 7"},
		"timeout":         {"sh", "timeout 2.5 etcd server; exit 7"},
		"Perl":            {"perl", "fork or exec 'etcd', 'server'; select undef, undef, undef, 2.5; exit 7"},
		"Python thread":   {"python3", background + "threading.Thread(target=p.wait, daemon=True).start(); time.sleep(2.5); sys.exit(7)"},
		"Python polls":    {"python3", background + "try: p.wait(2.5)\nfinally: sys.exit(7)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := watchRunbook(t, runbook.interpreter, runbook.text, nil, alreadyWritable())
			if !errors.Is(err, errRunbookExited) || !errors.Is(err, ErrUnfinished) {
				t.Errorf("got %v, want the wait to last until the runbook exits", err)
			}
		})
	}
}

// A wrapper may check a deadline at each line, so it is not blocked while etcd keeps logging.
func TestWrapperThatWakesUpIsNotBlocked(t *testing.T) {
	dir := t.TempDir()
	lines := filepath.Join(dir, "lines")
	if err := syscall.Mkfifo(lines, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, host := startRunbook(t, dir, "bash", "while read line; do :; done < <(exec etcd relay)")
	var period blockedPeriod
	awaitPeriod := func(name string, running bool) {
		err := await.Until(ctx, await.Condition{Name: name}, func(ctx context.Context) error {
			if state := blockedByEtcd(ctx, host.running()); state == nil || (period.update(state) > 0) != running {
				return fmt.Errorf("the state is %v", state)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	awaitPeriod("the wrapper to block", true)
	if err := os.WriteFile(lines, []byte("a line\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	awaitPeriod("the period to start over", false)
}

// A listener stands in for the first member's port. Only a runbook that waits for that member is certain never to start the others.
func TestRunbookThatWaitsForFirstMember(t *testing.T) {
	for text, wantExit := range map[string]bool{"etcd server; exit 7": false, "etcd server & sleep 5; exit 7": true} {
		t.Run(text, func(t *testing.T) {
			t.Parallel()
			endpoints := []string{startsAfter(t, 1500*time.Millisecond), startsAfter(t, time.Hour), startsAfter(t, time.Hour)}
			err := watchRunbook(t, "sh", text, endpoints, make(chan struct{}))
			if err == nil || !strings.Contains(err.Error(), "1 of 3 members") || errors.Is(err, errRunbookExited) != wantExit {
				t.Errorf("got %v, want advice to start all members, and the context's cause only if the runbook exits", err)
			}
		})
	}
}

// startsAfter returns an endpoint that starts listening after the delay.
func startsAfter(t *testing.T, delay time.Duration) (endpoint string) {
	t.Helper()
	address, err := loopback.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	timer := time.AfterFunc(delay, func() {
		var config net.ListenConfig
		if listener, err := config.Listen(t.Context(), "tcp", address); err == nil {
			t.Cleanup(func() { _ = listener.Close() })
		}
	})
	t.Cleanup(func() { timer.Stop() })
	return "http://" + address
}

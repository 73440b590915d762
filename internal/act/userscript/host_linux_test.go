package userscript

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// lifeline returns the path of a named pipe for a script to pass on to its children, and a function that waits until they have all exited.
func lifeline(t *testing.T) (path string, lines *bufio.Reader, awaitExits func()) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "lifeline")
	mkfifoErr := syscall.Mkfifo(path, 0o600)
	writer, writerErr := os.OpenFile(path, os.O_RDWR, 0) // prevents EOF before the script has opened the pipe
	reader, readerErr := os.Open(path)
	if err := errors.Join(mkfifoErr, writerErr, readerErr); err != nil {
		t.Fatal(err)
	}
	return path, bufio.NewReader(reader), func() {
		t.Helper()
		closeErr := writer.Close()
		_, err := io.Copy(io.Discard, reader)
		if err := errors.Join(closeErr, err, reader.Close()); err != nil {
			t.Error(err)
		}
	}
}

// cleansUp has a trap that takes a while, so that a wrapper exits first.
const cleansUp = `trap 'sleep 0.2; touch cleaned; exit 1' TERM; echo ready >&3; while :; do sleep 0.1; done`

func TestEveryKindCleansUpWhenInterrupted(t *testing.T) {
	for name, lines := range map[string]string{
		"directly":         cleansUp,
		"behind a wrapper": `sh -c "$INNER"; exit`,
		"as a daemon":      `setsid env -i PATH="$PATH" sh -c "$INNER" & wait`,
		"in another group": `trap 'touch cleaned; exit' TERM; timeout 1000 sh -c 'echo ready >&3; exec sleep 1000'; exit`,
	} {
		for kindName, kind := range map[string]Kind{"recovery": Recovery, "check": Check, "app": App, "command": Command} {
			t.Run(kindName+" "+name, func(t *testing.T) {
				t.Parallel()
				path, ready, awaitExits := lifeline(t)
				script := shellScript(t, `exec 3>"$LIFELINE"; `+lines)
				script.Kind = kind
				script.Env = []string{"INNER=" + cleansUp, "LIFELINE=" + path}
				ctx, cancel := context.WithCancel(t.Context())
				go func() {
					_, _ = ready.ReadString('\n') // an error also ends the script
					cancel()
				}()
				_, err := script.Run(ctx)
				if _, statErr := os.Stat(filepath.Join(script.Dir, "cleaned")); statErr != nil || !errors.Is(err, context.Canceled) {
					t.Errorf("got %v, %v; want the trap to have run", err, statErr)
				}
				awaitExits()
			})
		}
	}
}

func TestBackgroundProcessesLastAsLongAsTheKindSays(t *testing.T) {
	// The daemon keeps running until it gets a line from the test.
	const daemon = `trap 'touch cleaned; exit' TERM; echo >ready; read -r line <>resume; touch finished`
	for name, c := range map[string]struct {
		kind             Kind
		endsWithTheCall  bool
		outlastsTheClose bool
	}{
		"recovery": {kind: Recovery},
		"app":      {kind: App},
		"check":    {kind: Check, endsWithTheCall: true},
		"command":  {kind: Command, outlastsTheClose: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path, _, awaitExits := lifeline(t)
			script := shellScript(t, `exec 3>"$LIFELINE"; mkfifo ready resume; setsid env -i PATH="$PATH" sh -c "$INNER" & read -r line <ready`)
			script.Kind = c.kind
			script.Env = []string{"INNER=" + daemon, "LIFELINE=" + path}
			exists := func(name string) bool {
				_, err := os.Stat(filepath.Join(script.Dir, name))
				return err == nil
			}
			if result, err := script.Run(t.Context()); err != nil || !result.Success() || exists("cleaned") != c.endsWithTheCall {
				t.Fatalf("got exit code %d, %v; the trap has run: %t", result.Code(), err, exists("cleaned"))
			}
			err := script.Host.Close(t.Context())
			if c.outlastsTheClose {
				err = errors.Join(err, os.WriteFile(filepath.Join(script.Dir, "resume"), []byte("\n"), 0o600))
			}
			awaitExits()
			if err != nil || exists("cleaned") == c.outlastsTheClose || exists("finished") != c.outlastsTheClose {
				t.Errorf("got %v; the trap has run: %t, the daemon has finished: %t", err, exists("cleaned"), exists("finished"))
			}
		})
	}
}

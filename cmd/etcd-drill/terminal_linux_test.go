package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/sys/wrap"
)

// screenOf runs a command on a pseudo-terminal of the given width, and returns the text that remains on the screen.
func screenOf(t *testing.T, cmd *exec.Cmd, columns uint16) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	check(err)
	defer master.Close()                                                 //nolint:errcheck // everything has been read
	check(unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)) // as in unlockpt(3)
	check(unix.IoctlSetWinsize(int(master.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}))
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN) // as in ptsname(3)
	check(err)
	tty, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	check(err)
	cmd.Stdout = tty
	cmd.Stderr = tty
	check(cmd.Start())
	check(tty.Close())
	output, _ := io.ReadAll(master) // Linux returns EIO when the last process closes the terminal
	_ = cmd.Wait()                  // the caller examines only the output
	var screen []string
	for line := range strings.SplitSeq(string(output), "\r\n") {
		redraws := strings.Split(line, eraseLine) // only the text after the last erasure stays visible
		screen = append(screen, redraws[len(redraws)-1])
	}
	return strings.Join(screen, "\n")
}

func TestOutputIsWrappedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	const columns = 60
	const truncatedSize = 9000 // in bytes; ends in the middle of a database page
	for _, c := range []struct {
		args     []string
		unbroken string // text that must stay on one line
	}{
		{[]string{"check", "--against", "https://a:2379"}, "`etcd-drill check BACKUP --against https://a:2379`"},
		{[]string{"check", "cut off.db", "--runtime", "process", "--quiet", "--out", "my run"}, "my run/report.html"},
		{[]string{"inspect", "the last backup.db"}, "etcd-drill runbook 'the last backup.db'"},
	} {
		command := func() *exec.Cmd {
			cmd := program(t, c.args...)
			cmd.Env = append(cmd.Env, "ETCD_DRILL_STATE_DIR="+t.TempDir(), "CI=")
			backup{name: "the last backup.db", values: "abc", member: "m1"}.write(t, cmd.Dir)
			backup{name: "cut off.db", values: "abc", member: "m1"}.write(t, cmd.Dir)
			if err := os.Truncate(cmd.Dir+"/cut off.db", truncatedSize); err != nil {
				t.Fatal(err)
			}
			return cmd
		}
		tooWide := func(line string) bool { return wrap.Columns(line) > columns }
		shouldWrap := func(line string) bool { return tooWide(line) && !strings.Contains(line, "/cut off.db") } // a path is never split
		screen := screenOf(t, command(), columns)
		if slices.ContainsFunc(strings.Split(screen, "\n"), shouldWrap) || !strings.Contains(screen, c.unbroken) {
			t.Errorf("%q: want at most %d columns, and %s on one line; got\n%s", c.args, columns, c.unbroken, screen)
		}
		piped, _ := command().CombinedOutput() // most of these fail
		if !slices.ContainsFunc(strings.Split(string(piped), "\n"), tooWide) {
			t.Errorf("%q: the output to a pipe is wrapped:\n%s", c.args, piped)
		}
	}
}

func TestScriptsAreNotWrappedToTheTerminal(t *testing.T) {
	t.Parallel()
	args := []string{"rehearse", "--dry-run", "--seed", "1", "--runtime", "process"}
	piped, err := program(t, args...).Output()
	if err != nil {
		t.Fatal(err)
	}
	if screen := screenOf(t, program(t, args...), 40); strings.Count(screen, "\n") != strings.Count(string(piped), "\n") {
		t.Errorf("got\n%s\nwant the same lines as in a pipe:\n%s", screen, piped)
	}
}

//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// eraseLine is the escape sequence that removes the progress line: return to the first column and erase to the end.
const eraseLine = "\r\x1b[K"

var _ = Describe("a terminal", Label("nightly"), func() {
	It("shows one progress line, and then only the result", func(ctx SpecContext) {
		const columns = 60
		u := newUser()
		text := onTerminal(ctx, u, columns,
			"check", absolute(kubernetesBackup), "--out", u.home+"/out")
		Expect(text).To(And(ContainSubstring("reading backup"), ContainSubstring("starting the restored cluster")))
		var screen []string // the final screen contents
		for line := range strings.SplitSeq(text, "\r\n") {
			states := strings.Split(line, eraseLine)
			for _, state := range states[:len(states)-1] {
				Expect(utf8.RuneCountInString(state)).To(BeNumerically("<", columns), "the progress line must not wrap: %q", state)
			}
			screen = append(screen, states[len(states)-1])
		}
		Expect(screen).To(ContainElement("\x1b[32mPASSED\x1b[0m"))
		Expect(strings.Join(screen, "\n")).To(And(Not(ContainSubstring("drill 1/1  ")), Not(ContainSubstring("\r"))))
	})
})

// onTerminal runs a command on a new pseudo-terminal of this width, expects it to succeed, and returns its output.
func onTerminal(ctx context.Context, u user, columns uint16, args ...string) string {
	GinkgoHelper()
	master := must(os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0))
	defer master.Close() //nolint:errcheck // everything was read
	fd := int(master.Fd())
	Expect(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)).To(Succeed())
	number := must(unix.IoctlGetInt(fd, unix.TIOCGPTN))
	Expect(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns})).To(Succeed())
	tty := must(os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0))

	cmd := exec.CommandContext(ctx, u.program, args...)
	cmd.Env = append(os.Environ(), "ETCD_DRILL_STATE_DIR="+u.state,
		"ETCD_DRILL_RUNTIME="+suite.runtime.Name(), "CI=", "NO_COLOR=", "TERM=xterm")
	cmd.Stdin = tty
	cmd.Stdout = tty
	cmd.Stderr = tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	Expect(errors.Join(cmd.Start(), tty.Close())).To(Succeed())
	output, _ := io.ReadAll(master) // Linux returns EIO when the last process closes the terminal
	Expect(cmd.Wait()).To(Succeed())
	return string(output)
}

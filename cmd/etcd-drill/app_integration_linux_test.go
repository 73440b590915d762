//go:build integration

package main

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
)

// daemon starts a process with a child, in a new session and with an empty environment, as su and sudo do.
const daemon = "setsid env -i /bin/sh -c 'sleep 90 & echo started >&3; wait' &\n"

// appCommand returns a rehearsal whose --app script runs the given commands to start the application.
func appCommand(t *testing.T, start string, flags ...string) *exec.Cmd {
	t.Helper()
	script := writeScript(t, "#!/bin/sh\n[ $1 = start ] || exit 0\n"+start)
	return userCommand(t, append([]string{"rehearse", "--app", script, "--members=1", "--out=run"}, flags...)...)
}

func TestFailedAppKeepsValuesOnlyOnRequest(t *testing.T) {
	t.Parallel()
	for keep, flags := range map[bool][]string{false: nil, true: {"--keep=failed"}} {
		cmd := appCommand(t, `env -u ETCDCTL_ENDPOINTS etcdctl --endpoints "$ETCDCTL_ENDPOINTS" --command-timeout 1m put /k SECRET
echo SECRET >"$DRILL_APP_DIR/config"
exit 1`, flags...)
		requireExit(t, cmd, exitNoVerdict)
		files, err := exec.CommandContext(t.Context(), "grep", "-rl", "SECRET", filepath.Join(cmd.Dir, "run")).CombinedOutput()
		if (err == nil) != keep || !keep && len(files) > 0 {
			t.Errorf("with flags %q: got error %v and the value in these files:\n%s", flags, err, files)
		}
	}
}

func TestAppDaemonIsKilled(t *testing.T) {
	t.Parallel()
	for _, killed := range []bool{false, true} {
		g := NewWithT(t)
		line := newLifeline(t)
		cmd := appCommand(t, "exec 3>'"+line.path+"'\n"+daemon+"read -r _ <gate\nexit 1")
		gate := newLifeline(t) // the script waits for a line on this pipe
		g.Expect(os.Symlink(gate.path, filepath.Join(cmd.Dir, "gate"))).To(Succeed())
		g.Expect(cmd.Start()).To(Succeed())
		g.Expect(bufio.NewReader(line.reader).ReadString('\n')).To(Equal("started\n"))
		if killed {
			g.Expect(cmd.Process.Kill()).To(Succeed())
		} else {
			g.Expect(gate.writer.WriteString("\n")).To(Equal(1))
		}
		g.Expect(cmd.Wait()).NotTo(Succeed())
		line.requireAllExited(t)
	}
}

package userscript

import (
	"crypto/rand"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// guardedScript returns a script whose PATH has nothing but mocks. Each appends its name to the file "called" in the script's directory.
func guardedScript(t *testing.T, guard *HostGuard, role hostguard.Role, lines string) Script {
	t.Helper()
	dir := t.TempDir()
	const mock = "#!/bin/sh\nprintf '%s ' \"${0##*/}\" >>called\n"
	files := map[string]string{
		"script.sh": "#!/bin/sh\n" + lines + "\n",
		"rsync":     mock + "ssh a any protocol\n",
		"sftp":      mock + "read -r verb file; printf '%s ' \"$verb\" >>called\n",
	}
	for _, name := range []string{"etcdctl", "systemctl", "ssh", "sudo"} {
		files[name] = mock
	}
	for name, text := range files {
		if err := subprocess.WriteProgram(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	host := &Host{RunID: rand.Text()}
	t.Cleanup(func() {
		if err := errors.Join(host.Close(t.Context()), guard.Close()); err != nil {
			t.Error(err)
		}
	})
	return Script{
		Host:     host,
		Command:  []string{filepath.Join(dir, "script.sh")},
		Env:      []string{"PATH=" + dir, "DRILL_ENDPOINTS=http://m1.invalid:1"},
		Dir:      dir,
		Log:      filepath.Join(dir, "log"),
		StandIns: StandIns{Guard: guard, Role: role, WorkDir: dir},
	}
}

func TestStandIns(t *testing.T) {
	older, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer older.Close() //nolint:errcheck // nothing connects to it
	rule := NewHostGuard(t.Context()).rule
	rule.Members = []hostguard.Member{{Description: "own", Unit: "own.service"}}
	const comment = "# etcd-drill: allow-host-commands\n"
	for lines, want := range map[string]struct {
		role    hostguard.Role
		refused bool
		called  string
	}{
		"$(echo systemctl) stop a || :; echo next >called":          {role: hostguard.Backup, refused: true},
		"sudo $(echo ssh) a reboot":                                 {role: hostguard.Backup, refused: true},
		"sudo true":                                                 {role: hostguard.Restore, refused: true},
		"etcdctl --endpoints " + older.Addr().String() + " del a":   {role: hostguard.Verify, refused: true},
		"echo put b | sftp a":                                       {role: hostguard.Runbook, refused: true},
		"rsync b a:b":                                               {role: hostguard.Runbook, refused: true},
		comment + "systemctl stop $(echo own)":                      {role: hostguard.Runbook, refused: true},
		comment + "systemctl stop a; etcdctl --endpoints a:1 del a": {role: hostguard.Runbook, refused: true, called: "systemctl"},
		"etcdctl --endpoints $DRILL_ENDPOINTS del a; rsync a:b .":   {role: hostguard.Runbook, called: "etcdctl rsync ssh"},
		"echo get b | sftp a; sudo true":                            {role: hostguard.Backup, called: "sftp get sudo"},
		"rsync a:b b; command -v docker >>called; ssh a 'cat >b'":   {role: hostguard.Backup, refused: true, called: "rsync ssh"},
	} {
		t.Run(lines, func(t *testing.T) {
			script := guardedScript(t, &HostGuard{rule: rule}, want.role, lines)
			result, err := script.Run(t.Context())
			called, _ := os.ReadFile(filepath.Join(script.Dir, "called")) // absent if nothing was called
			isExpected := want.refused && errors.Is(err, hostguard.ErrRefused) || !want.refused && err == nil && result.Success()
			if !isExpected || strings.TrimSpace(string(called)) != want.called {
				t.Errorf("got code %d, error %v and calls %q; want %+v", result.Code(), err, called, want)
			}
		})
	}
}

//go:build integration

package hostguard

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// These tests run scripts, whose PATH starts with a mock of each guarded tool.

// ways returns the ways in which a script can call a tool. In each, TOOL and ARGS are the call, and MOCKS is the tool's directory. A
// script that starts with "import" is Python. What follows a line with "---" is the file lib, in the script's directory.
func ways() map[string]string {
	return map[string]string{
		"directly":                     "TOOL ARGS",
		"by path":                      "MOCKS/TOOL ARGS",
		"by a relative path":           "cd MOCKS; ./TOOL ARGS",
		"through a variable":           "tool=$(echo TOOL); $tool ARGS",
		"through a variable by path":   "tool=:; [ -d /absent ] || tool=MOCKS/TOOL; $tool ARGS",
		"through a function by path":   `retry() { "$@" || "$@"; }; retry MOCKS/TOOL ARGS`,
		"through find after a PATH":    `PATH=MOCKS; /usr/bin/find . -maxdepth 0 -exec TOOL ARGS \;`,
		"through a sourced variable":   ". ./lib; $tool ARGS\n---\ntool=MOCKS/TOOL",
		"after computed variables":     "export $(cat lib); TOOL ARGS\n---\nPATH=MOCKS",
		"from Python":                  "import subprocess\nsubprocess.run('TOOL ARGS'.split())",
		"from Python by path":          "import subprocess\nsubprocess.run('MOCKS/TOOL ARGS'.split())",
		"from Python with a PATH":      "import subprocess\nsubprocess.run('TOOL ARGS'.split(), env={'PATH': 'MOCKS'})",
		"from Python below sudo":       "import subprocess\nsubprocess.run(['sudo', '-i'], input=b'TOOL ARGS')",
		"below sudo":                   "sudo TOOL ARGS",
		"below sudo by path":           "MOCKS/sudo TOOL ARGS",
		"below sudo, computed":         "tool=$(echo TOOL); sudo $tool ARGS",
		"below sudo and find":          `sudo find . -maxdepth 0 -exec TOOL ARGS \;`,
		"below sudo in a file":         "sudo sh lib\n---\nTOOL ARGS",
		"below sudo in a pipe":         "echo TOOL ARGS | MOCKS/sudo sh",
		"below su":                     "su - etcd -c 'TOOL ARGS'",
		"below env -i":                 "env -i PATH=MOCKS TOOL ARGS",
		"in a here-document":           "sh <<END\nTOOL ARGS\nEND",
		"in a here-document for sudo":  "sudo -i <<END\nTOOL ARGS\nEND",
		"in a here-document for su":    "sudo su - <<END\nTOOL ARGS\nEND",
		"after a new PATH":             "PATH=MOCKS; TOOL ARGS",
		"after a longer PATH":          `export PATH="MOCKS:$PATH"; TOOL ARGS`,
		"after a PATH, in a variable":  `PATH=MOCKS; tool=$(command -v TOOL); "$tool" ARGS`,
		"after a sourced PATH":         ". ./lib; TOOL ARGS\n---\nPATH=MOCKS",
		"after a PATH, sourced":        "PATH=MOCKS; . ./lib\n---\nTOOL ARGS",
		"after a line that is unknown": "op=+; n=$((1 $op 2)); ((cd /; true) && true)\nMOCKS/TOOL ARGS",
		"after a byte of Latin-1":      "# Pr\xfcfung\nMOCKS/TOOL ARGS",
	}
}

// changingArguments returns, for each tool, the arguments of a call that would change a different host.
func changingArguments() map[string]string {
	arguments := map[string]string{
		"systemctl": "stop a",
		"service":   "a stop",
		"crictl":    "rm a",
		"ssh":       "a.invalid reboot",
		"scp":       "b a.invalid:b",
		"sftp":      "-b /absent a.invalid",
		"rsync":     "-a --delete b/ a.invalid:b/",
		"kubectl":   "delete pod a",
		"docker":    "rm a",
		"etcdctl":   "--endpoints a.invalid:1 del a",
	}
	for _, tool := range storageTools() {
		arguments[tool] = "rm a"
	}
	return arguments
}

// writeMocks returns a directory of tools that only create a file next to the script. Like the real ones, sudo and su replace the PATH.
func writeMocks(t *testing.T) string {
	t.Helper()
	files := map[string]string{
		"sudo": "#!/bin/sh\nPATH=${0%/*}:/usr/bin:/bin\ncase $* in -i | 'su -') exec sh ;; esac\nexec \"$@\"\n",
		"su":   "#!/bin/sh\nPATH=${0%/*}:/usr/bin:/bin\nshift 2\nexec sh \"$@\"\n",
	}
	for tool := range changingArguments() {
		files[tool] = "#!/bin/sh\necho >&3\n"
	}
	return writeScripts(t, files)
}

// runGuarded reviews a script and runs it with stand-ins. It reports whether a mock was called, and returns the refusal.
func runGuarded(t *testing.T, mocks, comment, text string) (isCalled bool, refusal error) {
	t.Helper()
	text, lib, _ := strings.Cut(strings.ReplaceAll(text, "MOCKS", mocks), "\n---\n")
	interpreter := "#!/bin/bash"
	if strings.HasPrefix(text, "import") {
		interpreter = "#!/usr/bin/python3 -S"
		text = strings.TrimSuffix(text, ")") + ", pass_fds=[3])"
	}
	dir := writeScripts(t, map[string]string{"script": interpreter + "\n" + comment + "\n" + text + "\n", "record": "", "called": ""})
	script, record := filepath.Join(dir, "script"), filepath.Join(dir, "record")
	must(t, subprocess.WriteProgram(filepath.Join(dir, "lib"), []byte(lib+"\n"), 0o600))
	rule := Rule{Role: Backup}
	if err := rule.Review([]string{script}); err != nil {
		return false, err
	}
	rule.Permit = PermitOf([]string{script})
	program, err := os.Executable()
	must(t, err)
	installed, err := rule.Install(dir, os.Getenv("PATH"), program, record)
	must(t, err)
	called, err := os.OpenFile(filepath.Join(dir, "called"), os.O_WRONLY, 0)
	must(t, err)
	defer called.Close() //nolint:errcheck // only the mocks write to it
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := exec.CommandContext(ctx, script)
	cmd.Dir = dir
	cmd.Env = installed.Variables()
	cmd.ExtraFiles = []*os.File{called}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	go func() { // a stand-in that has refused waits to be stopped
		for ticks := time.Tick(2 * time.Millisecond); ctx.Err() == nil && Recorded(record) == nil; {
			<-ticks
		}
		cancel()
	}()
	_ = cmd.Run() // the mock's file and the record say what has happened
	info, err := called.Stat()
	must(t, err)
	return info.Size() > 0, Recorded(record)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func useMocks(t *testing.T) string {
	t.Helper()
	if !IsRegularFile("/usr/bin/python3") || !IsRegularFile("/bin/bash") {
		needs.Missing(t, "python3 and bash")
	}
	mocks := writeMocks(t)
	t.Setenv("PATH", mocks+":/usr/bin:/bin")
	return mocks
}

// scp and etcdctl stand for the two rules. The nightly test has the rest of the table.
func TestCallThatChangesAHostNeedsItsComment(t *testing.T) {
	checkCalls(t, func(tool, way string) bool {
		return tool == "scp" || tool == "etcdctl" || way == "directly" || way == "after a new PATH"
	})
}

// checkCalls tests the selected cells of the table of tools and ways.
func checkCalls(t *testing.T, selects func(tool, way string) bool) {
	mocks := useMocks(t)
	for tool, arguments := range changingArguments() {
		others := slices.DeleteFunc(guardedTools(), func(name string) bool { return name == tool })
		comments := map[string]bool{ // whether each permits the call
			"": false,
			"# " + allowMarker + " " + strings.Join(others, " "): false,
			"# " + allowMarker + " " + tool:                      true,
		}
		if tool == "etcdctl" || tool == "scp" {
			comments["# "+allowMarker] = tool != "etcdctl"
		}
		for way, text := range ways() {
			if !selects(tool, way) {
				continue
			}
			t.Run(tool+" "+way, func(t *testing.T) {
				for comment, permits := range comments {
					isCalled, err := runGuarded(t, mocks, comment, strings.NewReplacer("TOOL", tool, "ARGS", arguments).Replace(text))
					if isCalled != permits || errors.Is(err, ErrRefused) == permits {
						t.Errorf("with the comment %q: called = %t, refusal: %v", comment, isCalled, err)
					}
				}
			})
		}
	}
}

func TestDownloadsNeedNoComment(t *testing.T) {
	mocks := useMocks(t)
	for tool, arguments := range map[string]string{
		"ssh":     "-o BatchMode=yes a.invalid cat b",
		"scp":     "-q a.invalid:b .",
		"rsync":   "-avz a.invalid:b/ b/",
		"kubectl": "-n a cp a:b b",
	} {
		for _, way := range []string{
			"directly", "by path", "through a variable", "through a function by path", "from Python", "below sudo", "in a here-document",
			"in a here-document for sudo", "after a new PATH", "after a PATH, in a variable", "after a sourced PATH", "after a byte of Latin-1",
		} {
			isCalled, err := runGuarded(t, mocks, "", strings.NewReplacer("TOOL", tool, "ARGS", arguments).Replace(ways()[way]))
			if !isCalled || err != nil {
				t.Errorf("%s %s: called = %t, refusal: %v", tool, way, isCalled, err)
			}
		}
	}
}

func TestStandInThatCannotRunIsNoticed(t *testing.T) {
	program, err := os.Executable()
	must(t, err)
	installed, err := Rule{}.Install(t.TempDir(), "", program, "")
	must(t, err)
	must(t, installed.Try(t.Context()))
	must(t, os.Chmod(filepath.Join(installed.dir, probe), 0o600)) // execve fails as it does on a noexec mount
	if err := installed.Try(t.Context()); !errors.Is(err, os.ErrPermission) {
		t.Errorf("got %v, want a permission error", err)
	}
}

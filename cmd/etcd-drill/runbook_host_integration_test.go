//go:build integration

package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// testHost is a directory in which a test prints and runs runbooks. etcd's data directory is "data".
type testHost struct {
	t       *testing.T
	dir     string
	bin     string // comes first in PATH
	peerURL string // the peer URL of the local member, b
	env     []string
}

// newTestHost returns a host with a snapshot in backup.db and old data in data/member.
func newTestHost(t *testing.T) *testHost {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("runbooks are scripts for Linux")
	}
	address, err := loopback.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	h := &testHost{t: t, dir: t.TempDir(), bin: t.TempDir(), peerURL: "http://" + address, env: []string{"ETCD_DRILL_WAIT=0"}}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(h.bin, "etcdutl")); err != nil {
		t.Fatal(err)
	}
	h.fake("ip", "echo '2: eth0    inet 127.0.0.1/8'") // the machine's own addresses must not matter
	h.fake("hostname", `[ $# -gt 0 ] || echo elsewhere`)
	backup{name: "backup.db", values: "abc", member: "b"}.write(t, h.dir)
	h.mustRun("mkdir -p data/member/snap && echo old >data/member/snap/db")
	return h
}

// fake installs a shell script as a command.
func (h *testHost) fake(name, script string) {
	h.t.Helper()
	// A shell writes the file: if this process did, a child of a parallel test could inherit it open, and running it would fail.
	path := shell.Path(filepath.Join(h.bin, name))
	h.mustRun(fmt.Sprintf("rm -f %[1]s && printf %%s %[2]s >%[1]s && chmod +x %[1]s", path, shell.Quote("#!/bin/sh\n"+script+"\n")))
}

// runbook returns the output of etcd-drill runbook for three members, of which only b has a local address.
func (h *testHost) runbook(args ...string) string {
	h.t.Helper()
	members := "a=http://192.0.2.1:2380,b=" + h.peerURL + ",c=http://192.0.2.3:2380"
	cmd := program(h.t, slices.Concat([]string{"runbook", "--data-dir", "data", "--member", members}, args)...)
	cmd.Dir = h.dir
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		h.t.Fatalf("etcd-drill runbook %q: %v\n%s", args, err, &stderr)
	}
	return string(out)
}

// run feeds text to bash, as pasting does.
func (h *testHost) run(text string) (string, error) {
	cmd := exec.CommandContext(h.t.Context(), "bash")
	cmd.Dir = h.dir
	cmd.Env = append([]string{"PATH=" + h.bin + ":" + os.Getenv("PATH")}, h.env...)
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (h *testHost) mustRun(text string) string {
	h.t.Helper()
	out, err := h.run(text)
	if err != nil {
		h.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// files returns a digest of every file by its relative path. Directories have an empty digest.
func (h *testHost) files() map[string]string {
	h.t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(h.dir, func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, h.dir+"/")
		if err != nil || entry.IsDir() {
			files[name] = ""
			return err
		}
		data, err := os.ReadFile(path)
		files[name] = fmt.Sprintf("%x", sha256.Sum256(data))
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return files
}

// expectNoChange runs text, which must print want and change no file. It returns the shell's error.
func (h *testHost) expectNoChange(text, want string) error {
	h.t.Helper()
	before := h.files()
	out, err := h.run(text)
	if after := h.files(); !maps.Equal(before, after) {
		h.t.Errorf("the files changed from\n%v\nto\n%v\n%s", before, after, out)
	}
	if !strings.Contains(out, want) {
		h.t.Errorf("the output does not contain %q:\n%s", want, out)
	}
	return err
}

// expectRefusal runs text, which must fail with a message that contains want and change no file.
func (h *testHost) expectRefusal(text, want string) {
	h.t.Helper()
	if h.expectNoChange(text, want) == nil {
		h.t.Error("the script succeeded, want a failure")
	}
}

// expectRestored checks that runbook has restored the member with this peer URL, and has kept the old data.
func (h *testHost) expectRestored(runbook, peerURL string) {
	h.t.Helper()
	h.mustRun(`test "$(cat data/member.old-*/snap/db)" = old`)
	log, err := wal.OpenForRead(zap.NewNop(), filepath.Join(h.dir, "data/member/wal"), &walpb.Snapshot{})
	if err != nil {
		h.t.Fatal(err)
	}
	defer log.Close() //nolint:errcheck // it is only read
	encoded, _, _, err := log.ReadAll()
	var metadata etcdserverpb.Metadata
	if err := errors.Join(err, proto.Unmarshal(encoded, &metadata)); err != nil {
		h.t.Fatal(err)
	}
	token := identity.Token(regexp.MustCompile(`drill-[0-9a-f]{32}`).FindString(runbook))
	if got, want := identity.MemberID(metadata.GetNodeID()), identity.ComputeMemberID([]string{peerURL}, token); got != want {
		h.t.Errorf("the host was restored as member %s, want %s (%s)", got, want, peerURL)
	}
}

package userscript

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestPortableToolsAvoidProcWhileTheBinaryExists(t *testing.T) {
	binary, err := os.Create(filepath.Join(t.TempDir(), "etcd-drill"))
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close() //nolint:errcheck // it is empty
	dir := t.TempDir()
	// An open file's link behaves like /proc/PID/exe.
	if err := (release.Linked{Program: fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), binary.Fd())}).Install(dir); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		tools, err := PortableTools(dir)
		if target, _ := os.Readlink(filepath.Join(tools, "etcdctl")); err != nil || target != realPath(binary.Name()) {
			t.Errorf("got a link to %q, %v; want one to %s", target, err, binary.Name())
		}
	}
	if err := errors.Join(os.Remove(binary.Name()), os.WriteFile(binary.Name(), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if tools, err := PortableTools(dir); tools != dir || err != nil {
		t.Errorf("got %s, %v after the binary was replaced; want %s", tools, err, dir)
	}
}

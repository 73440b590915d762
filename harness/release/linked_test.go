package release

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestInstallCreatesLinksOrCopies(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "program")
	if err := subprocess.WriteProgram(binary, []byte("#!/bin/sh\necho $0\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, link := range map[string]func(string, string) error{
		"links":                       os.Symlink,
		"a file system without links": func(string, string) error { return errors.New("operation not permitted") },
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "etcd")
			if err := (Linked{Version: Default, Program: binary}).install(dir, link); err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
				output, err := exec.CommandContext(t.Context(), filepath.Join(dir, name)).Output()
				if err != nil || !strings.HasSuffix(string(output), "/"+name+"\n") {
					t.Errorf("%s: got %q, %v, want its own path", name, output, err)
				}
			}
			if err := (Linked{Program: binary}).Install(dir); err != nil {
				t.Errorf("second Install: got %v, want no error", err)
			}
		})
	}
	if err := (Linked{Program: binary}).Install(binary); err == nil {
		t.Error("Install into a regular file succeeded, want an error")
	}
}

package release

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// Linked describes an etcd that is embedded in a binary; see package linked. The zero value means that there is none.
type Linked struct {
	// Version is the version of etcd, etcdutl and etcdctl.
	Version string
	// Program is the path of the binary. It acts as etcd, etcdutl or etcdctl when it is invoked under that name.
	Program string
}

// Origin briefly describes where this etcd comes from.
func (l Linked) Origin() string { return "embedded in etcd-drill" }

// Is reports whether a result of Parse selects the embedded etcd.
func (l Linked) Is(etcd string) bool { return l.Version != "" && l.Version == etcd }

// Install creates etcd, etcdctl and etcdutl in dir as symbolic links to the binary, or as copies if the file system does not support links.
// It creates dir if necessary.
func (l Linked) Install(dir string) error { return l.install(dir, os.Symlink) }

func (l Linked) install(dir string, link func(binary, path string) error) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("install etcd: %w", err)
	}
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		path := filepath.Join(dir, name)
		err := link(l.Program, path)
		if errors.Is(err, os.ErrExist) { // already installed
			continue
		}
		if err != nil {
			err = copyBinary(l.Program, path)
		}
		if err != nil {
			return fmt.Errorf("install etcd: %w", err)
		}
	}
	return nil
}

func copyBinary(from, to string) error {
	binary, err := bounded.ReadFile(from, bounded.Binary)
	if err != nil {
		return err
	}
	return subprocess.WriteProgram(to, binary, 0o755) // a runbook may run it as another user
}

package release

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Linked is an etcd that is part of a program, see package linked. The zero value is none.
type Linked struct {
	// Version is that of etcd, etcdutl and etcdctl.
	Version string
	// Program is the path of the program. Started under the name of one of the three, it is that one.
	Program string
}

// Origin tells in a few words where this etcd comes from.
func (l Linked) Origin() string { return "part of etcd-drill" }

// Is tells whether this etcd, as Parse returns it, is the linked one.
func (l Linked) Is(etcd string) bool { return l.Version != "" && l.Version == etcd }

// Install makes etcd, etcdctl and etcdutl in a folder, which is made if it is missing: links to the program, or copies where the file
// system knows no links.
func (l Linked) Install(folder string) error { return l.install(folder, os.Symlink) }

func (l Linked) install(folder string, link func(program, path string) error) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return fmt.Errorf("install etcd: %w", err)
	}
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		path := filepath.Join(folder, name)
		err := link(l.Program, path)
		if errors.Is(err, os.ErrExist) { // installed before
			continue
		}
		if err != nil {
			err = copyProgram(l.Program, path)
		}
		if err != nil {
			return fmt.Errorf("install etcd: %w", err)
		}
	}
	return nil
}

func copyProgram(from, to string) error {
	program, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, program, 0o755) //nolint:gosec // a runbook may run it as another user
}

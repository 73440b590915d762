package process_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/process"
)

// folder holds programs that print a version and are no etcd.
func folder(t *testing.T, versions map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, version := range versions {
		title := map[string]string{"etcd": "etcd Version"}[name]
		if title == "" {
			title = name + " version"
		}
		check(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho '"+title+": "+version+"'\n"), 0o700))
	}
	return dir
}

func TestAFolderStandsForItsOwnVersionOnly(t *testing.T) {
	dir := folder(t, map[string]string{"etcd": "3.6.99-dev", "etcdutl": "3.6.99-dev"})
	runtime := runtimeWith(t, process.Config{Etcd: dir})
	for _, version := range []string{"", "3.6.99-dev", "3.6", dir} {
		prepared, err := runtime.Prepare(t.Context(), version)
		if err != nil || prepared.Version != "3.6.99-dev" || prepared.Origin != dir {
			t.Errorf("version %q: got %+v, %v", version, prepared, err)
		}
	}
	old := folder(t, map[string]string{"etcd": "3.4.23", "etcdctl": "3.4.23"})
	if prepared, err := runtime.Prepare(t.Context(), old); err != nil || prepared.Version != "3.4.23" {
		t.Errorf("etcd 3.4 restores with etcdctl, and is refused: %+v, %v", prepared, err)
	}
	if _, err := runtime.Prepare(t.Context(), "3.4.22"); !errors.Is(err, process.ErrNoProgram) {
		t.Errorf("got %v for a version that is neither the folder's nor can be built", err)
	}
}

func TestAFolderThatIsNoEtcdIsRefused(t *testing.T) {
	whole := map[string]string{"etcd": "3.7.3", "etcdutl": "3.7.3"}
	for name, c := range map[string]struct {
		programs map[string]string
		spoil    func(dir string) error
		says     string
	}{
		"no folder":                {whole, os.RemoveAll, "/etcd: no such file or directory"},
		"no etcd":                  {map[string]string{"etcdutl": "3.7.3"}, nil, "/etcd: no such file or directory"},
		"no etcdutl":               {map[string]string{"etcd": "3.7.3", "etcdctl": "3.7.3"}, nil, "/etcdutl: no such file or directory"},
		"etcd 3.4 without etcdctl": {map[string]string{"etcd": "3.4.23", "etcdutl": "3.7.3"}, nil, "/etcdctl: no such file or directory"},
		"programs of two versions": {map[string]string{"etcd": "3.7.3", "etcdutl": "3.7.2"}, nil,
			"its etcdutl is of version 3.7.2, and its etcd of 3.7.3"},
		"a program without run bit": {whole, func(dir string) error { return os.Chmod(dir+"/etcdutl", 0o600) }, "/etcdutl: permission denied"},
		"another architecture": {whole, func(dir string) error {
			return os.WriteFile(dir+"/etcd", []byte("\x7fELF of another machine"), 0o700)
		}, "/etcd: exec format error"},
		"a program that is not etcd": {whole, func(dir string) error {
			return os.WriteFile(dir+"/etcd", []byte("#!/bin/sh\necho hello"), 0o700)
		}, `it prints no version of etcd, but "hello`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := folder(t, c.programs)
			if c.spoil != nil {
				check(t, c.spoil(dir))
			}
			_, err := runtimeWith(t, process.Config{Etcd: dir}).Prepare(t.Context(), "")
			if !errors.Is(err, process.ErrNoProgram) || !strings.Contains(err.Error(), c.says) ||
				!strings.Contains(err.Error(), "give a folder with etcd, etcdutl and etcdctl") {
				t.Errorf("got %v", err)
			}
		})
	}
}

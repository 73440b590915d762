package userscript

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// PortableTools returns a directory with the etcd, etcdctl and etcdutl of dir that also work in a sandbox. The links to the embedded tools
// lead through /proc/PID, which does not exist in a different PID namespace, so a subdirectory gets links to the binary itself. Call it
// before each script, because the binary may have been replaced. The result is then dir, as it is for the tools of any other build.
func PortableTools(dir string) (string, error) {
	targets := map[string]string{}
	usesProc := false
	for _, name := range []string{"etcd", "etcdctl", "etcdutl"} {
		link := filepath.Join(dir, name)
		target, _ := os.Readlink(link) // empty for a regular file
		usesProc = usesProc || strings.HasPrefix(target, "/proc/")
		if targets[name] = realPath(link); targets[name] == "" {
			return dir, nil
		}
	}
	if !usesProc {
		return dir, nil
	}
	portable := filepath.Join(dir, "portable")
	err := os.MkdirAll(portable, 0o700)
	for name, target := range targets {
		link := filepath.Join(portable, name)
		if linkErr := os.Symlink(target, link); !errors.Is(linkErr, fs.ErrExist) {
			err = errors.Join(err, linkErr)
		} else if realPath(link) != target { // the binary has been moved since an earlier call
			return dir, nil
		}
	}
	return portable, err
}

// realPath returns the path of the file to which a link leads, or "" if that file no longer has one.
func realPath(link string) string {
	path, pathErr := filepath.EvalSymlinks(link)
	linked, linkErr := os.Stat(link)
	found, foundErr := os.Stat(path)
	if errors.Join(pathErr, linkErr, foundErr) != nil || !os.SameFile(linked, found) {
		return ""
	}
	return path
}

//go:build integration

package node

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func requireRootOnLinux(t *testing.T) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("units and static pods exist only on Linux")
	}
	needs.Root(t)
}

func TestBinariesOfAUnit(t *testing.T) {
	requireRootOnLinux(t)
	for name, c := range map[string]struct {
		change func(root string) error
		want   string // the directory, or "" for an error
	}{
		"unchanged":          {func(string) error { return nil }, "/usr/bin"},
		"sticky ancestor":    {func(root string) error { return os.Chmod(root+"/usr", 0o777|os.ModeSticky) }, "/usr/bin"},
		"sticky directory":   {change: func(root string) error { return os.Chmod(root+"/usr/bin", 0o777|os.ModeSticky) }},
		"writable ancestor":  {change: func(root string) error { return os.Chmod(root+"/usr", 0o775) }},
		"writable binary":    {change: func(root string) error { return os.Chmod(root+"/usr/bin/etcd", 0o757) }},
		"binary of a user":   {change: func(root string) error { return os.Chown(root+"/usr/bin/etcd", 990, 0) }},
		"tool of a user":     {change: func(root string) error { return os.Chown(root+"/usr/bin/etcdctl", 990, 0) }},
		"no tool":            {change: func(root string) error { return os.Remove(root + "/usr/bin/etcdctl") }},
		"link to a release":  {linkToRelease, "/opt/v3"},
		"link to user's dir": {change: func(root string) error { return errors.Join(linkToRelease(root), os.Chown(root+"/opt", 990, 0)) }},
	} {
		files := map[string]string{"/usr/bin/etcd": "", "/usr/bin/etcdctl": "", "/opt/v3/etcd": "", "/opt/v3/etcdutl": ""}
		root := newSystemd(t, files, debianUnit())
		check(t, c.change(root))
		got, err := discover(t, Options{Root: root}).Binaries()
		if (err == nil) != (c.want != "") || strings.TrimPrefix(got.Dir, root) != c.want {
			t.Errorf("%s: got %q (%v), want %q", name, got.Dir, err, c.want)
		}
	}
}

func linkToRelease(root string) error {
	bin := root + "/usr/bin/"
	return errors.Join(os.Remove(bin+"etcd"), os.Remove(bin+"etcdctl"), os.Symlink("../../opt/v3/etcd", bin+"etcd"))
}

func TestBinariesOfAStaticPod(t *testing.T) {
	requireRootOnLinux(t)
	for name, change := range map[string]func(proc string) error{
		"":                         func(string) error { return nil },
		"process of a user":        func(proc string) error { return os.WriteFile(proc+"/status", []byte("Uid:\t7\t0\t0\t0\n"), 0o600) },
		"process without the data": func(proc string) error { return os.Remove(proc + "/fd/3") },
		"hidden process":           os.RemoveAll,
		"link out of the container": func(proc string) error {
			return os.Symlink("/bin/etcd", proc+"/root/bin/etcdctl")
		},
	} {
		root := newRoot(t, map[string]string{
			etcdPath: etcdManifest, "/mnt/etcd/member/snap/db": "", "/proc/7/status": "Name:\tetcd\nUid:\t0\t0\t0\t0\n", "/proc/7/fd/0": "",
			"/proc/7/root/bin/etcd": "the pod's", "/proc/7/root/bin/etcdutl": "",
		})
		proc := root + "/proc/7"
		member := discover(t, Options{Root: root})
		manifests, err := member.Pods.manifests()
		check(t, err)
		write(t, proc+"/cmdline", strings.Join(manifests[0].container().commandLine(), "\x00"))
		check(t, errors.Join(os.Symlink("/bin/etcd", proc+"/exe"), os.Symlink(root+"/mnt/etcd/member/snap/db", proc+"/fd/3"), change(proc)))
		got, err := member.Binaries()
		if (err == nil) != (name == "") {
			t.Errorf("%q: got %q, %v", name, got.Dir, err)
		}
		if err == nil {
			check(t, os.Rename(proc, proc+"-exited"))
			if content, err := os.ReadFile(filepath.Join(got.Dir, "etcd")); err != nil || string(content) != "the pod's" {
				t.Errorf("got %q, %v after the process has exited", content, err)
			}
		}
		got.Close()
	}
}

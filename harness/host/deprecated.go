package host

import (
	"cmp"
	"debug/buildinfo"
	"path/filepath"
	"strings"
)

// WithDefaults returns c with Etcd set to an image or a binary, typically from the environment. The image applies to the Docker runtime and
// the binary to the process runtime. If Etcd is already set, it is kept.
//
// Deprecated: set Etcd.
func (c Config) WithDefaults(image, binary string) Config {
	c = c.migrateProgram()
	if c.Etcd != "" {
		return c
	}
	if c.Choice == Process || c.Choice == Kube {
		image = ""
	}
	if c.Choice == Docker || c.Choice == Kube {
		binary = ""
	}
	if image != "" && binary != "" {
		c.conflict = image + ", " + binary
	}
	c.Etcd = cmp.Or(image, absolutePath(binary))
	return c
}

// migrateProgram moves Program to Etcd if it is an etcd binary. In the first release, Program selected the etcd to run, and that usage is
// still supported.
func (c Config) migrateProgram() Config {
	if !isEtcd(c.Program) {
		return c
	}
	c.Etcd = cmp.Or(c.Etcd, absolutePath(c.Program))
	c.Program = ""
	return c
}

// absolutePath makes a non-empty path absolute, so that release.IsFolder recognizes it.
func absolutePath(binary string) string {
	if path, err := filepath.Abs(binary); binary != "" && err == nil {
		return path
	}
	return binary
}

// isEtcd reports whether the binary is etcd, without running it.
func isEtcd(binary string) bool {
	if binary == "" {
		return false
	}
	if filepath.Base(binary) == "etcd" {
		return true
	}
	info, err := buildinfo.ReadFile(binary)
	return err == nil && strings.HasPrefix(info.Path, "go.etcd.io/etcd/")
}

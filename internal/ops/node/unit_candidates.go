package node

import (
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// unitDirs lists the directories from which systemd loads units; see systemd.unit(5).
func unitDirs() []string {
	return []string{
		"etc/systemd/system", "etc/systemd/system.control", "etc/systemd/system.attached",
		"run/systemd/system", "run/systemd/system.control", "run/systemd/system.attached", "run/systemd/transient",
		"run/systemd/generator", "run/systemd/generator.early", "run/systemd/generator.late",
		"usr/local/lib/systemd/system", "usr/lib/systemd/system", "lib/systemd/system",
	}
}

// candidatePatterns returns patterns for the services that mention etcd in their name, their file or a drop-in. Reading those files is much
// faster than having systemd load every service.
func (h host) candidatePatterns() []string {
	patterns := []string{"*etcd*"}
	var seen []string
	for _, dir := range unitDirs() {
		dir = filepath.Join(h.root, dir)
		if slices.ContainsFunc(seen, func(other string) bool { return samePath(dir, other) }) { // /lib is usually a link to /usr/lib
			continue
		}
		seen = append(seen, dir)
		for _, path := range slices.Concat(glob.In(dir, "*.service"), glob.In(dir, "*service.d/*.conf")) {
			text, err := bounded.ReadFile(path, bounded.Text)
			if !bytes.Contains(text, []byte("etcd")) && !errors.Is(err, fs.ErrPermission) {
				continue
			}
			if filepath.Ext(path) == ".conf" {
				path = strings.TrimSuffix(filepath.Dir(path), ".d")
			}
			patterns = append(patterns, unitPattern(filepath.Base(path)))
		}
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// unitPattern returns a pattern for the services to which a file applies. The file may be named after a template, a prefix or
// the unit type.
func unitPattern(name string) string {
	stem := strings.TrimSuffix(name, ".service")
	switch {
	case name == "service":
		return "*.service"
	case strings.HasSuffix(stem, "@"), strings.HasSuffix(stem, "-"):
		return stem + "*.service"
	}
	return name
}

package node

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

// unitsFromFiles returns the services that may run etcd, without asking systemd. It derives only the properties that locate a member's
// data, and finds an instance of a template only if it is enabled or has a drop-in.
func (h host) unitsFromFiles() (all []properties) {
	var names []string
	for _, dir := range unitDirs() {
		for _, pattern := range []string{"*.service", "*.wants/*@*.service", "*@*.service.d"} {
			for _, path := range glob.In(filepath.Join(h.root, dir), pattern) {
				name := strings.TrimSuffix(filepath.Base(path), ".d")
				if target, err := os.Readlink(path); err == nil && filepath.Ext(target) == ".service" && !strings.Contains(name, "@") {
					if alias := filepath.Base(target); h.unitFile(alias) != "" {
						name = alias
					}
				}
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if strings.HasSuffix(name, "@.service") {
			continue
		}
		if p := h.readUnitFiles(name); p.mayRunEtcd() {
			all = append(all, p)
		}
	}
	return all
}

// mayRunEtcd reports whether the unit is a long-running service that mentions etcd in its name or its command.
func (p properties) mayRunEtcd() bool {
	return strings.Contains(p.get("Id")+p.get("ExecStart"), "etcd") && p.get("ExecStart") != "" && p.get("Type") != "oneshot"
}

// unitFile returns the file that defines a unit, or "". It looks past a mask, which leaves the unit's data in place.
func (h host) unitFile(name string) string {
	for _, dir := range unitDirs() {
		path := filepath.Join(h.root, dir, name)
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path
		}
	}
	return ""
}

// readUnitFiles returns the settings in a unit's file and drop-ins, in the form in which `systemctl show` prints them.
func (h host) readUnitFiles(name string) properties {
	stem := strings.TrimSuffix(name, ".service")
	prefix, instance, isInstance := strings.Cut(stem, "@")
	names := []string{name}
	if isInstance {
		names = append(names, prefix+"@.service")
	}
	var fragment string
	dropIns := map[string]string{} // by file name; the directory with the highest precedence comes last
	for _, name := range slices.Backward(names) {
		if path := h.unitFile(name); path != "" {
			fragment = path
		}
		for _, dir := range slices.Backward(unitDirs()) {
			for _, path := range glob.In(filepath.Join(h.root, dir, name+".d"), "*.conf") {
				dropIns[filepath.Base(path)] = path
			}
		}
	}
	hostname, _ := os.Hostname() // without it, only the member's name is missing
	specifiers := strings.NewReplacer(
		"%%", "%", "%n", name, "%N", stem, "%p", prefix, "%i", instance, "%I", instance, "%H", hostname, "%S", "/var/lib", "%E", "/etc")
	p := properties{"Id": {name}}
	p.applyUnitFile(fragment, specifiers)
	for _, file := range slices.Sorted(maps.Keys(dropIns)) {
		p.applyUnitFile(dropIns[file], specifiers)
	}
	return p
}

// applyUnitFile adds the settings in a unit file; see systemd.syntax(7). An empty value resets a list.
func (p properties) applyUnitFile(path string, specifiers *strings.Replacer) {
	text, _ := bounded.ReadFile(path, bounded.Text) // the search is best effort
	var continued string
	for line := range strings.Lines(string(text) + "\n\n") {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") {
			continue
		}
		if start, continues := strings.CutSuffix(line, `\`); continues {
			continued += start + " "
			continue
		}
		key, value, _ := strings.Cut(continued+line, "=")
		continued = ""
		p.applySetting(strings.TrimSpace(key), specifiers.Replace(strings.TrimSpace(value)))
	}
}

func (p properties) applySetting(key, value string) {
	switch {
	case value == "" && key != "Id":
		delete(p, key)
	case key == "Type", key == "WorkingDirectory":
		p[key] = []string{value}
	case key == "Environment":
		p[key] = append(p[key], value)
	case key == "EnvironmentFile":
		p[key] = append(p[key], strings.TrimPrefix(value, "-")+" (ignore_errors=yes)")
	case key == "ExecStart":
		if words := splitWords(strings.TrimLeft(value, "-+!:")); len(words) > 0 {
			p[key] = []string{fmt.Sprintf("{ path=%s ; argv[]=%s ; ignore_errors=no }", words[0], strings.Join(words, " "))}
		}
	}
}

package hostguard

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Member is an etcd member of this machine.
type Member struct {
	Description string
	Unit        string // its systemd unit, or ""
	Paths       []MemberPath
	Writable    bool // this process can write to its data
}

// MemberPath is a directory that holds a member's data or manifest, or the manifest itself.
type MemberPath struct {
	Name     string
	Resolved string // without symbolic links
	IsParent bool   // the directory may also hold unrelated files, so a path below it does not match
}

// PathsOf returns the paths of a member with the given static pod manifest and directories. Each may be empty.
func PathsOf(manifest string, dirs ...string) (paths []MemberPath) {
	add := func(path string, isParent bool) {
		paths = append(paths, MemberPath{Name: path, Resolved: ResolveLinks(path), IsParent: isParent})
	}
	if manifest != "" {
		add(manifest, false)
		add(filepath.Dir(manifest), true)
	}
	for _, dir := range dirs {
		if dir == "" {
			continue
		}
		add(dir, false)
		// Debian's data is in /var/lib/etcd/default, but runbooks remove /var/lib/etcd.
		for dir = filepath.Dir(dir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if strings.Contains(filepath.Base(dir), "etcd") || strings.HasPrefix(dir, "/var/lib/") {
				add(dir, true)
			}
		}
	}
	return paths
}

// localWords returns the words of a command that can refer to this machine. An argument with whitespace is a message, unless it starts
// with a path or is code for a different language. So is the input of cat. What a download reads is on a different host.
func (c command) localWords() []string {
	if reach, _ := directionOf(c); reach == downloads || reach == undecided {
		return slices.Concat(c.values, c.localFiles())
	}
	words := slices.Clone(c.values)
	if c.code() != "" { // its commands follow
		return words
	}
	for i, arg := range c.args {
		isCode := i > 0 && (c.args[i-1] == "-c" || c.args[i-1] == "-e")
		switch {
		case isCode && !c.prints():
			words = append(words, tokens(arg)...)
		case !strings.ContainsAny(arg, " \t\n") || strings.HasPrefix(arg, "/"):
			words = append(words, arg)
		}
	}
	if !c.prints() {
		words = append(words, tokens(c.input)...)
	}
	return words
}

// checkMembers refuses a command that refers to the unit or to a path of one of this machine's members.
func (r Rule) checkMembers(c command) *Refusal {
	if len(r.Members) == 0 {
		return nil
	}
	words := c.localWords()
	paths := pathsIn(words)
	for _, path := range paths {
		paths = append(paths, ResolveLinks(path))
	}
	controlsUnits := c.tool() == "systemctl" || c.tool() == "service"
	for _, m := range r.Members {
		name := m.findPath(paths)
		if slices.ContainsFunc(words, func(word string) bool { return m.isUnit(word, controlsUnits) }) {
			name = m.Unit
		}
		if name != "" {
			finding := "mentions " + shell.Escape(name) + ", which belongs to this machine's own etcd member: " + m.Description
			return &Refusal{Finding: finding, Unconditional: true}
		}
	}
	if c.tool() == "ssh" && reachOf(c) == changes { // the destination may be this machine
		_, _, remote := cutSSH(c.args[1:])
		for _, c := range remoteCommands(remote) {
			if refusal := r.checkMembers(c); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}

// findPath returns the member's path that one of the paths refers to, or "".
func (m Member) findPath(paths []string) string {
	for _, path := range paths {
		for _, own := range m.Paths {
			matches := func(dir string) bool { return path == dir || !own.IsParent && isWithin(dir, path) }
			if matches(own.Name) || matches(own.Resolved) {
				return own.Name
			}
		}
	}
	return ""
}

// isUnit reports whether a word is the name of the member's unit, or a pattern for it. The usual name, etcd, may also mean the binary, so
// it counts only in a command that controls units.
func (m Member) isUnit(word string, controlsUnits bool) bool {
	name, hasSuffix := strings.CutSuffix(filepath.Base(word), ".service")
	meansUnit := controlsUnits || hasSuffix || strings.HasPrefix(word, "/etc/init.d/")
	if m.Unit == "" || !meansUnit {
		return false
	}
	unit := strings.TrimSuffix(m.Unit, ".service")
	matches, _ := filepath.Match(strings.ReplaceAll(name, unknown, "*"), unit) // a malformed pattern matches nothing
	return name == unit || matches && strings.Contains(name, "etcd")
}

// absolutePath matches the literal start of an absolute path: a whole word, or a part as in --dir=/dir, HOST:/dir and {/a,/b}.
var absolutePath = regexp.MustCompile(`(?:^|[:={,@])(/[^:{},*?$` + unknown + `]*)`)

// pathsIn returns the absolute paths in the words, each up to its first variable or wildcard.
func pathsIn(words []string) (paths []string) {
	for _, word := range words {
		for _, match := range absolutePath.FindAllStringSubmatch(word, -1) {
			paths = append(paths, filepath.Clean(match[1]))
		}
	}
	return paths
}

// usualDir returns the directory of a real host that one of the words refers to, or "".
func usualDir(words []string) string {
	for _, path := range pathsIn(words) {
		for _, dir := range []string{"/var/lib/etcd", "/etc/kubernetes"} {
			if isWithin(dir, path) {
				return dir
			}
		}
	}
	return ""
}

func isWithin(dir, path string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// maxPathDepth limits the work for a word that only looks like a path, such as encoded data.
const maxPathDepth = 32

// ResolveLinks resolves the symbolic links in the part of a clean absolute path that exists.
func ResolveLinks(path string) string {
	if path == filepath.Dir(path) || strings.Count(path, "/") > maxPathDepth {
		return path
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return filepath.Join(ResolveLinks(filepath.Dir(path)), filepath.Base(path))
}

package hostguard

import (
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// MaxScripts limits the number of files that are read for one command.
	MaxScripts = 100
	// maxScriptBytes is how much of a file is read.
	maxScriptBytes = 4 << 20
	// maxLookups limits the different words of a file that are looked up on disk, to find scripts.
	maxLookups = 10_000
)

// source is a command line or one of its files.
type source struct {
	program
	reference
	isText bool // it is not shell code
	// obstacle says why the review is incomplete, as the predicate of a sentence about the file, or is empty.
	obstacle string
}

// reference is a file, and how a script uses it.
type reference struct {
	path     string // empty for the command line
	from     lineage
	isDirect bool // the command line specifies the file
	isShell  bool // a shell reads it, whatever its name is
	// isUnmarked means that nothing else marks it as a script. It is usually a file of settings, so only its calls count.
	isUnmarked bool
}

// isCoveredBy reports whether an earlier reference already reads the same file, at least as strictly.
func (r reference) isCoveredBy(earlier reference) bool {
	addsShell := r.isShell && earlier.isDirect && !earlier.isShell
	addsBypass := r.from.bypass != "" && earlier.from.bypass == ""
	addsUnseen := r.from.isUnseen && !earlier.from.isUnseen
	isStricter := addsShell || addsBypass || addsUnseen
	return r.path == earlier.path && !isStricter
}

// readCommand reads a command line, the files in it, and the scripts that those refer to. The command line comes last.
func readCommand(argv []string) []source {
	launched := command{args: argv}.launched()
	var files []reference
	args := slices.Clone(argv)
	for i, word := range argv {
		path := FileOf(word)
		if path == "" || isGuardedName(filepath.Base(word)) { // some systems install a tool as a script
			continue
		}
		file := reference{path: path, isDirect: true, isShell: word == launched.shellFile()}
		if i == 0 || file.isShell || IsScript(path) {
			file.from = launched.lineage
		}
		if i == 0 || IsScript(path) {
			args[i] = filepath.Base(word) // its directory says nothing about what it does
		}
		files = append(files, file)
	}
	var line source
	line.add(command{args: args}, 1)
	return line.follow(files)
}

// follow reads the files, the scripts that a command line refers to, and the scripts that all of those refer to. It returns them, followed
// by the command line.
func (s source) follow(files []reference) (sources []source) {
	add := func(found []reference) {
		for _, next := range found {
			if !slices.ContainsFunc(files, next.isCoveredBy) {
				files = append(files, next)
			}
		}
	}
	add(s.references())
	tools := map[string]string{}
	for i := 0; i < len(files) && i < MaxScripts; i++ { // the loop adds files
		file := readFile(files[i], nil)
		add(file.references())
		sources = append(sources, file)
		maps.Copy(tools, file.tools)
	}
	for i, file := range sources {
		if file.runsUnknown() && len(tools) > len(file.tools) { // a different file may assign that variable
			sources[i].commands = readFile(file.reference, tools).commands
		}
	}
	if len(files) > MaxScripts {
		s.obstacle = fmt.Sprintf("refers to more than %d scripts, which is more than the guard reads", MaxScripts)
	}
	return append(sources, s)
}

// readFile reads a file up to its first line with a NUL byte, which skips a binary and the payload of a self-extracting script. tools
// holds the other files' variables.
func readFile(file reference, tools map[string]string) source {
	s := source{reference: file}
	s.tools = maps.Clone(tools)
	text, err := readStart(file.path, maxScriptBytes+1)
	if end := strings.IndexByte(text, 0); end >= 0 {
		text = text[:strings.LastIndexByte(text[:end], '\n')+1]
	}
	isScript := file.isShell || IsScript(file.path)
	switch {
	case err != nil && isScript && file.from.bypass != "": // otherwise, the script cannot read it either
		s.obstacle = "runs below " + file.from.bypass + ", and the guard cannot read it"
	case len(text) > maxScriptBytes && isScript:
		s.obstacle = fmt.Sprintf("is longer than %d MiB, which is more than the guard reads", maxScriptBytes>>20)
	}
	outer := command{lineage: file.from}
	isShellCode := file.isShell || slices.Contains([]string{".sh", ".bash"}, filepath.Ext(file.path))
	if first, _, _ := strings.Cut(text, "\n"); strings.HasPrefix(first, "#!") {
		interpreter := strings.Fields(first[len("#!"):])
		isShellCode = file.isShell || slices.ContainsFunc(interpreter, func(word string) bool { return isShell(filepath.Base(word)) })
		outer.lineage = command{lineage: file.from, args: interpreter}.launched().lineage // as in #!/bin/bash -l
	} else if !isShellCode && filepath.Ext(file.path) == "" {
		_, err := exec.LookPath(file.path)
		isShellCode = err == nil || parseShell(text) != nil // a shell runs an executable without that line
	}
	if s.isText = !isShellCode; s.isText {
		s.addText(text, outer)
	} else {
		s.addShell(text, outer, 0)
	}
	return s
}

// readStart returns as much of a file's start as can be read.
func readStart(path string, limit int64) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close() //nolint:errcheck // read-only
	data, err := io.ReadAll(io.LimitReader(file, limit))
	return string(data), err
}

// ScriptsOf returns the scripts that a file refers to by path.
func ScriptsOf(path string) (scripts []string) {
	s := readFile(reference{path: path}, nil)
	for _, file := range s.references() {
		if !file.isUnmarked && !slices.Contains(scripts, file.path) {
			scripts = append(scripts, file.path)
		}
	}
	return scripts
}

// references returns the scripts that a source refers to. It notes that a sourced file which it cannot find may assign PATH.
func (s *source) references() (files []reference) {
	found := map[string][]string{} // the regular files that each word may refer to
	for _, c := range s.commands {
		shellFile := c.shellFile()
		for _, word := range slices.Concat(c.args, c.values, tokens(c.piped)) {
			mayBePath := strings.Contains(word, "/") || hasScriptExtension(word) || word == shellFile
			if !mayBePath || word == "" || isGuardedName(filepath.Base(word)) {
				continue
			}
			paths, isKnown := found[word]
			if !isKnown && len(found) >= maxLookups {
				if !s.isText {
					s.obstacle = fmt.Sprintf("has more than %d paths, which is more than the guard looks up", maxLookups)
				}
				return files
			}
			if !isKnown {
				paths = slices.DeleteFunc(s.candidates(word[strings.LastIndex(word, "=")+1:]), func(path string) bool { return !IsRegularFile(path) })
				found[word] = paths
			}
			mayBeElsewhere := len(paths) == 0 && (hasUnknown(word) || !filepath.IsAbs(word))
			if c.sources() && word == shellFile && mayBeElsewhere {
				s.notePath(unknown, c.line)
			}
			for _, path := range paths {
				if isScript := IsScript(path); isScript || word == shellFile {
					files = append(files, reference{path: path, from: c.lineage, isShell: word == shellFile, isUnmarked: !isScript})
				}
			}
		}
	}
	return files
}

// candidates returns the paths that a word may refer to. A relative path, or one that starts with a variable, may refer to the current
// directory or to that of the file.
func (s source) candidates(word string) []string {
	word = strings.TrimPrefix(strings.TrimPrefix(word, unknownLocal+"/"), unknown+"/")
	if filepath.IsAbs(word) {
		return []string{word}
	}
	inWorkingDir, _ := filepath.Abs(word) // an empty path is no script
	if s.path == "" {
		return []string{inWorkingDir}
	}
	return []string{inWorkingDir, filepath.Join(filepath.Dir(s.path), word), filepath.Join(filepath.Dir(ResolveLinks(s.path)), word)}
}

// FileOf returns the absolute path of the file that a word of a command line refers to, or "".
func FileOf(word string) string {
	paths := []string{word, word[strings.LastIndexAny(word, "=@")+1:]} // as in --file=restore.sh
	if path, err := exec.LookPath(word); err == nil {                  // as in sudo restore.sh
		paths = append(paths, path)
	}
	i := slices.IndexFunc(paths, IsRegularFile)
	if i < 0 {
		return ""
	}
	path, _ := filepath.Abs(paths[i]) // without a working directory, the file would not have been found
	return path
}

// IsRegularFile reports whether a path leads to a regular file.
func IsRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// IsScript reports whether a file has a script's extension, or is executable and starts with #!.
func IsScript(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	if hasScriptExtension(path) || info.Mode()&0o111 == 0 {
		return hasScriptExtension(path)
	}
	start, _ := readStart(path, 2) // a binary can be executable but unreadable
	return start == "#!"
}

func hasScriptExtension(path string) bool {
	return slices.Contains([]string{".sh", ".bash", ".py"}, filepath.Ext(path))
}

package hostguard

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// MaxScripts limits the number of files that are read for one command.
	MaxScripts = 100
	// maxScriptBytes is how much of a file is read. The stand-ins also cover the rest.
	maxScriptBytes = 4 << 20
	// maxLookups limits the words of a file that are looked up on disk, to find scripts.
	maxLookups = 10_000
)

// source is a command line or one of its files.
type source struct {
	program
	path     string // empty for the command line
	isDirect bool   // the command line specifies the file
}

// readCommand reads a command line, the files in it, and the scripts that those refer to.
func readCommand(argv []string) (sources []source) {
	var line source
	var files []string
	args := slices.Clone(argv)
	for i, word := range argv {
		if path := FileOf(word); path != "" && !isGuarded(word) { // some systems install a tool as a script
			files = append(files, path)
			if i == 0 || IsScript(path) {
				args[i] = filepath.Base(word) // its directory says nothing about what it does
			}
		}
	}
	line.add(command{args: args}, 1)
	direct := len(files)
	add := func(paths []string) {
		for _, path := range paths {
			if !slices.Contains(files, path) {
				files = append(files, path)
			}
		}
	}
	add(line.scripts())
	for i := 0; i < len(files) && i < MaxScripts; i++ { // the loop adds files
		s := readFile(files[i])
		s.isDirect = i < direct
		sources = append(sources, s)
		add(s.scripts())
	}
	return append(sources, line)
}

// readFile reads a file up to its first line with a NUL byte, which skips a binary and the payload of a self-extracting script. What
// cannot be read is skipped too, because the script could not read it either.
func readFile(path string) source {
	s := source{path: path}
	text := readStart(path, maxScriptBytes)
	if end := strings.IndexByte(text, 0); end >= 0 {
		text = text[:strings.LastIndexByte(text[:end], '\n')+1]
	}
	isShellCode := slices.Contains([]string{"", ".sh", ".bash"}, filepath.Ext(path))
	if first, _, _ := strings.Cut(text, "\n"); strings.HasPrefix(first, "#!") {
		isShellCode = slices.ContainsFunc(strings.Fields(first[len("#!"):]), func(word string) bool { return isShell(filepath.Base(word)) })
	}
	if isShellCode {
		s.addShell(text, command{}, 0)
	} else {
		s.addText(text)
	}
	return s
}

// readStart returns as much of a file's start as can be read.
func readStart(path string, limit int64) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close() //nolint:errcheck // read-only
	data, _ := io.ReadAll(io.LimitReader(file, limit))
	return string(data)
}

// ScriptsOf returns the scripts that a file refers to by path.
func ScriptsOf(path string) []string { return readFile(path).scripts() }

func (s source) scripts() (scripts []string) {
	lookups := 0
	for _, c := range s.commands {
		for _, word := range slices.Concat(c.args, c.values) {
			mayBePath := strings.Contains(word, "/") || hasScriptExtension(word)
			if isGuarded(word) || !mayBePath || lookups >= maxLookups {
				continue
			}
			lookups++
			for _, path := range s.candidates(word[strings.LastIndex(word, "=")+1:]) {
				if !slices.Contains(scripts, path) && IsScript(path) {
					scripts = append(scripts, path)
				}
			}
		}
	}
	return scripts
}

// candidates returns the paths that a word may refer to. A relative path, or one that starts with a variable, may refer to the current
// directory or to that of the file.
func (s source) candidates(word string) []string {
	word = strings.TrimPrefix(word, unknown+"/")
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
	return hasScriptExtension(path) || info.Mode()&0o111 != 0 && readStart(path, 2) == "#!"
}

func hasScriptExtension(path string) bool {
	return slices.Contains([]string{".sh", ".bash", ".py"}, filepath.Ext(path))
}

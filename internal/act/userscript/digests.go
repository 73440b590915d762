package userscript

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/act/hostguard"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// Digests returns the SHA-256 digests of the files that make up a resolved command line: its scripts and playbooks, followed by the
// scripts that those refer to by path. A command without any is identified by its executable.
//
// Other files are left out, because they may be large backups, or secrets that are short enough to be guessed from a digest.
func Digests(argv []string) (digests []report.ScriptFile) {
	files := CommandFiles(argv)
	for i := 0; i < len(files) && i < hostguard.MaxScripts; i++ { // the loop adds files
		digests = append(digests, report.ScriptFile{Path: files[i], SHA256: digestOf(files[i])})
		for _, path := range hostguard.ScriptsOf(files[i]) {
			if !slices.ContainsFunc(files, func(file string) bool { return hostguard.ResolveLinks(file) == hostguard.ResolveLinks(path) }) {
				files = append(files, path)
			}
		}
	}
	return digests
}

// Mentions reports whether a resolved command line, or one of its scripts, matches the pattern. That can only explain a result, because
// the match may be in code that has not run.
func Mentions(argv []string, pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(argv, pattern.MatchString) || slices.ContainsFunc(Digests(argv), func(file report.ScriptFile) bool {
		text, err := bounded.ReadFile(file.Path, bounded.Text)
		return err == nil && pattern.Match(text)
	})
}

// CommandFiles returns the absolute paths of the scripts in a command line or, if there are none, that of its executable.
func CommandFiles(argv []string) (files []string) {
	if len(argv) > 0 && argv[0] == "/usr/bin/env" { // it only sets variables
		command := slices.IndexFunc(argv[1:], func(word string) bool { return !strings.Contains(word, "=") || filepath.IsAbs(word) })
		argv = argv[1+command:]
	}
	for i, word := range argv {
		mentioned := hostguard.FileOf(word)
		if mentioned == "" || slices.Contains(files, mentioned) {
			continue
		}
		isInterpreted := len(files) == 0 && hostguard.IsRegularFile(word) && (hasSourceExtension(word) || i == 1 && isInterpreter(argv[0]))
		if hostguard.IsScript(mentioned) || isInterpreted || isPlaybook(argv, i) {
			files = append(files, mentioned)
		}
	}
	if len(files) == 0 && len(argv) > 0 {
		return argv[:1]
	}
	return files
}

// isPlaybook reports whether the word at index i is a YAML file that is not the value of a flag.
func isPlaybook(argv []string, i int) bool {
	isYAML := slices.Contains([]string{".yml", ".yaml"}, filepath.Ext(argv[i]))
	return i > 0 && isYAML && hostguard.IsRegularFile(argv[i]) && !takesSecretFile(argv[i-1])
}

// takesSecretFile reports whether a word is a flag whose name suggests that its value is a file with credentials.
func takesSecretFile(word string) bool {
	isBareFlag := strings.HasPrefix(word, "-") && !strings.Contains(word, "=")
	return isBareFlag && slices.ContainsFunc([]string{"pass", "secret", "vault", "key", "token", "cred"}, func(part string) bool {
		return strings.Contains(word, part)
	})
}

func hasSourceExtension(path string) bool {
	return slices.Contains([]string{".pl", ".rb", ".js", ".go", ".mk"}, filepath.Ext(path)) || filepath.Base(path) == "Makefile"
}

// isInterpreter reports whether an executable runs the file that is its first argument.
func isInterpreter(path string) bool {
	name := strings.TrimRight(filepath.Base(path), "0123456789.") // as in python3.13
	return slices.Contains([]string{"sh", "bash", "dash", "ksh", "zsh", "python", "perl", "ruby", "node"}, name)
}

// digestOf returns a file's SHA-256 digest in hexadecimal, or "" if the file cannot be read. A binary can be executable but unreadable.
func digestOf(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close() //nolint:errcheck // read-only
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return ""
	}
	return hex.EncodeToString(hash.Sum(nil))
}

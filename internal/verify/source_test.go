package verify

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// inSource returns the first submatch of every match of the pattern in a package's source, without the tests.
func inSource(t *testing.T, dir, pattern string) (values []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	expression := regexp.MustCompile(pattern)
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, match := range expression.FindAllStringSubmatch(readFile(t, file), -1) {
			values = append(values, match[1])
		}
	}
	const minMatches = 10 // fewer matches mean that the pattern no longer fits the declarations
	if len(values) < minMatches {
		t.Fatalf("%s matches only %q", pattern, values)
	}
	return values
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

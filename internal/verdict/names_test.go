package verdict

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// constantsOf returns the values of this package's constants of the named string type.
func constantsOf(t *testing.T, typ string) (values []string) {
	t.Helper()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	declaration := regexp.MustCompile(`\w +` + typ + ` += "([^"]+)"`)
	for _, file := range files {
		for _, match := range declaration.FindAllStringSubmatch(readFile(t, file), -1) {
			values = append(values, match[1])
		}
	}
	const minMatches = 10 // fewer matches mean that the pattern no longer fits the declarations
	if len(values) < minMatches {
		t.Fatalf("found only these constants of the type %s: %q", typ, values)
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

func TestEveryKindHasALabel(t *testing.T) {
	declared := constantsOf(t, "Kind")
	for _, kind := range declared {
		if !IsKind(Kind(kind)) {
			t.Errorf("the kind %q has no label. Add it to rankedKinds or unrankedKinds", kind)
		}
	}
	if got := len(slices.Concat(rankedKinds(), unrankedKinds())); got != len(declared) {
		t.Errorf("got %d entries, want %d, one per kind", got, len(declared))
	}
}

func TestEveryWaiverIsDescribed(t *testing.T) {
	_, section, _ := strings.Cut(readFile(t, "../../docs/checks.md"), "\n## Waivers\n")
	for _, waiver := range constantsOf(t, "Waiver") {
		if Waiver(waiver).Text() == "" && Waiver(waiver) != NoSubjects {
			t.Errorf("the waiver %q has no text, so it waives nothing", waiver)
		}
		if !regexp.MustCompile("(?m)^\\|[^|]*`" + waiver + "`").MatchString(section) {
			t.Errorf("docs/checks.md has no row for the waiver %q", waiver)
		}
	}
}

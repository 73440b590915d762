package compat_test

import (
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// public lists the packages that external programs may import. Never remove a package from this list.
var public = strings.Fields(`drill drill/drilltest drill/matchers faults harness harness/host harness/identity harness/linked
	harness/release recovery recovery/offline`)

// Each importable package's documentation must match one of these notices.
var (
	publicNotice      = regexp.MustCompile(`This package is public|API of this package stays compatible`)
	unsupportedNotice = regexp.MustCompile(`not part of the supported API|not intended for use outside|will not be extended`)
)

func TestEachPackageDocumentsWhetherItIsPublic(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-find", "-f", "{{if ne .Name \"main\"}}{{.Dir}}{{end}}", "../../...").Output()
	if err != nil {
		t.Fatal(err)
	}
	here, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for dir := range strings.FieldsSeq(string(out)) {
		name, err := filepath.Rel(here, dir)
		if err != nil {
			t.Fatal(err)
		}
		first, _, _ := strings.Cut(name, "/")
		if strings.Contains("/"+name, "/internal") || !slices.Contains([]string{"drill", "faults", "harness", "recovery"}, first) {
			continue
		}
		want := unsupportedNotice
		if slices.Contains(public, name) {
			want = publicNotice
			seen++
		}
		if doc := docOf(t, dir); !want.MatchString(doc) {
			t.Errorf("the documentation of %s does not match %q", name, want)
		}
	}
	if seen != len(public) {
		t.Errorf("found %d public packages, want %d", seen, len(public))
	}
}

func docOf(t *testing.T, dir string) (doc string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range files {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.PackageClauseOnly|parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		doc += file.Doc.Text()
	}
	return strings.Join(strings.Fields(doc), " ")
}

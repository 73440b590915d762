package repo_test

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

// fixtureMinor is the minor version of the oldest Go that the nested module in fixture/ supports.
const fixtureMinor = 20

func TestFixtureHasNoRequirements(t *testing.T) {
	file, err := modfile.Parse("go.mod", []byte(readText(t, "fixture/go.mod")), nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(file.Require) > 0 || file.Go.Version != "1."+strconv.Itoa(fixtureMinor) {
		t.Errorf("got %d requirements and Go %s, want none and Go 1.%d", len(file.Require), file.Go.Version, fixtureMinor)
	}
}

// The compiler enforces the language version in go.mod, but not that of the library, and go vet ignores modules older than Go 1.21.
func TestFixtureUsesOnlyTheOldStandardLibrary(t *testing.T) {
	fset := token.NewFileSet()
	paths, _ := filepath.Glob("fixture/*.go") // the pattern is valid
	var files []*ast.File
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue // the ci workflow runs these with the old Go
		}
		file, err := parser.ParseFile(fset, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Importer: compiledImports(t, fset)}
	if _, err := config.Check("fixture", fset, files, info); err != nil || len(info.Uses) == 0 {
		t.Fatalf("found %d identifiers: %v", len(info.Uses), err)
	}
	added := addedToStandardLibrary(t)
	for ident, object := range info.Uses {
		if name := apiName(object); added[name] != "" {
			t.Errorf("%s: %s needs %s", fset.Position(ident.Pos()), name, added[name])
		}
	}
}

// apiName returns "PACKAGE NAME" for a package's member, "PACKAGE TYPE.NAME" for a method, and "PACKAGE struct.NAME" for a field.
func apiName(object types.Object) string {
	if object.Pkg() == nil {
		return ""
	}
	name := object.Name()
	if function, ok := object.(*types.Func); ok && function.Signature().Recv() != nil {
		receiver := function.Signature().Recv().Type().String()
		name = receiver[strings.LastIndex(receiver, ".")+1:] + "." + name
	} else if variable, ok := object.(*types.Var); ok && variable.IsField() {
		name = "struct." + name
	}
	return object.Pkg().Path() + " " + name
}

// addedToStandardLibrary returns the release that added each name after fixtureMinor, according to the list that go vet uses. Unlike
// GOROOT/api, that list is also in a toolchain that the go command has downloaded.
func addedToStandardLibrary(t *testing.T) map[string]string {
	t.Helper()
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "src/cmd/vendor/golang.org/x/tools/internal/stdlib/manifest.go"))
	if err != nil {
		t.Fatal(err)
	}
	entry := regexp.MustCompile(`(?m)^\t"([\w/]+)": \{$|^\t\t\{"(?:\(\*?(\w+)\S*\)\.|(\w+\.))?(\w+)", \w+, (\d+),`)
	added := map[string]string{}
	var pkg string
	for _, match := range entry.FindAllStringSubmatch(string(text), -1) {
		pkg = cmp.Or(match[1], pkg)
		receiver, isField, name := match[2], match[3] != "", match[4]
		if isField {
			receiver = "struct"
		}
		if minor, _ := strconv.Atoi(match[5]); minor > fixtureMinor { // 0 for the line of a package
			added[pkg+" "+strings.TrimPrefix(receiver+"."+name, ".")] = "go1." + match[5]
		}
	}
	if added["slices Contains"] == "" || added["testing T.Chdir"] == "" || added["net/http struct.Protocols"] == "" {
		t.Fatal("the list of the standard library's names has a new format")
	}
	return added
}

package repo_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// remedyStart matches a sentence or a clause that starts with an instruction and follows a different one.
var remedyStart = regexp.MustCompile(`[.;]\s+(?i:add|call|cancel|check|choose|copy|delete|download|extract|fix|free|give|heal|install|` +
	`keep|leave|list|log in|lower|make|move|omit|pass|put|raise|remove|rename|repeat|replace|restart|restore|run|save|select|set|specify|` +
	`start|stop|take|try|undo|upgrade|use|wait|to \w+ [^.]*,) `)

// TestRemediesAreMarked enforces problem.Next. A remedy in an error's text would be shown as part of the problem.
func TestRemediesAreMarked(t *testing.T) {
	fset := token.NewFileSet()
	checked := 0
	for _, p := range list(t) {
		if path := strings.TrimPrefix(p.ImportPath, module+"/"); strings.HasPrefix(path, "bench/") || strings.HasPrefix(path, "docs/") {
			continue // these programs print their errors themselves
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, at := range unmarkedRemedies(file) {
				t.Errorf("%s has a remedy in an error's text; add it with problem.Next instead", fset.Position(at))
			}
			checked++
		}
	}
	if checked == 0 {
		t.Error("found no source files, so nothing was checked")
	}
}

func TestUnmarkedRemediesAreDetected(t *testing.T) {
	for source, want := range map[string]int{
		`errors.New("no space; free 2 GiB")`:                       1,
		`fmt.Errorf("%s is a file. "+"Specify a directory", path)`: 1,
		`errors.New("it is locked. To unlock it, stop etcd")`:      1,
		`problem.Next(errors.New("no space"), "Wait. Try again")`:  0,
		`fmt.Errorf("restore member m1: %w. It is down", err)`:     0,
	} {
		call, err := parser.ParseExpr(source)
		if err != nil || len(unmarkedRemedies(call)) != want {
			t.Errorf("%s: got error %v, want %d remedies", source, err, want)
		}
	}
}

// unmarkedRemedies returns the positions of the calls that create an error whose literal text has a remedy.
func unmarkedRemedies(root ast.Node) (found []token.Pos) {
	constructors := []string{"fmt.Errorf", "errors.New", "spec.Usagef", "Usagef", "corruptf"}
	for node := range ast.Preorder(root) {
		call, ok := node.(*ast.CallExpr)
		if !ok || !slices.Contains(constructors, types.ExprString(call.Fun)) {
			continue
		}
		var text string
		for part := range ast.Preorder(call.Args[0]) {
			if literal, ok := part.(*ast.BasicLit); ok {
				value, _ := strconv.Unquote(literal.Value) // a number has no words
				text += value
			}
		}
		if remedyStart.MatchString(text) {
			found = append(found, call.Pos())
		}
	}
	return found
}

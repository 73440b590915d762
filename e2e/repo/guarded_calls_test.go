package repo_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// TestRemovalsAndReadsAreGuarded keeps the product from removing across a mount point, and from reading without a limit.
func TestRemovalsAndReadsAreGuarded(t *testing.T) {
	exempt := slices.Concat(forTests(), []string{"e2e", "docs", "bench", "scenarios", "internal/sys/bounded"})
	fset := token.NewFileSet()
	for _, p := range list(t) {
		if matches(p.name(), exempt) {
			continue
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for at, instead := range unguardedCalls(file) {
				t.Errorf("%s: use %s instead", fset.Position(at), instead)
			}
		}
	}
}

func TestUnguardedCallsAreDetected(t *testing.T) {
	for source, want := range map[string]int{
		`remove(os.RemoveAll)`:                1,
		`os.ReadFile(path)`:                   1,
		`io.ReadAll(file)`:                    1,
		`io.ReadAll(io.LimitReader(file, 2))`: 0,
	} {
		call, err := parser.ParseExpr(source)
		if err != nil || len(unguardedCalls(call)) != want {
			t.Errorf("%s: got error %v, want %d calls", source, err, want)
		}
	}
}

// readsPart matches a call that reads only part of its input.
var readsPart = regexp.MustCompile(`^io\.ReadAll\(io\.(LimitReader|NewSectionReader)\(`)

// unguardedCalls returns the position of each forbidden function, and its replacement.
func unguardedCalls(root ast.Node) map[token.Pos]string {
	replacements := map[string]string{"os.RemoveAll": "filetree.RemoveAll", "os.ReadFile": "bounded.ReadFile", "io.ReadAll": "bounded.ReadAll"}
	found := map[token.Pos]string{}
	ast.Inspect(root, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.CallExpr:
			return !readsPart.MatchString(types.ExprString(node))
		case *ast.SelectorExpr:
			if instead, isForbidden := replacements[types.ExprString(node)]; isForbidden {
				found[node.Pos()] = instead
			}
		}
		return true
	})
	return found
}

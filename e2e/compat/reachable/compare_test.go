package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

func compile(t *testing.T, source string) *types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", "package p\n"+source, 0)
	if err != nil {
		t.Fatal(err)
	}
	pkg, err := new(types.Config).Check(module+"p", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return pkg
}

func TestComparison(t *testing.T) {
	const released = `
		type Report struct{ Members []*member; base }
		type base struct{ Seed int }
		type member struct{ Hash uint32; Next *member; cache int }
		func (*member) Name() string { return "" }`
	for name, c := range map[string]struct {
		edits []string
		want  []string
	}{
		"hidden types renamed": {edits: []string{"member", "status", "base", "common"}},
		"private field":        {edits: []string{"cache int", "Added string"}},
		"nested field renamed": {edits: []string{"Hash", "Sum"}, want: []string{"p.Report.Members.Hash: removed"}},
		"promoted field":       {edits: []string{"Seed", "seed"}, want: []string{"p.Report.Seed: removed"}},
		"method removed":       {edits: []string{"Name", "name"}, want: []string{"p.Report.Members.Name: removed"}},
		"type changed":         {edits: []string{"uint32", "string"}, want: []string{"p.Report.Members.Hash: changed from uint32 to string"}},
		"parameter added": {
			edits: []string{"Name()", "Name(int)"},
			want:  []string{"p.Report.Members.Name: changed from func() string to func(int) string"},
		},
	} {
		comparison := newComparison()
		comparison.packages("p", compile(t, released), compile(t, strings.NewReplacer(c.edits...).Replace(released)))
		if !slices.Equal(comparison.changes, c.want) {
			t.Errorf("%s: got %q, want %q", name, comparison.changes, c.want)
		}
	}
}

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
		type Report struct {
			Members []*member; base; Runtime runtime; Logger interface{ Log() }; Fault fault
			Digest [32]byte; Done chan bool; Events <-chan int8
		}
		type runtime interface{ Stop() }
		type fault interface{ private() }
		type base struct{ Seed int }
		type member struct{ Hash uint32; Next *member; cache int }
		func (*member) Name() string { return "" }`
	for name, c := range map[string]struct {
		edits []string
		want  []string
	}{
		"hidden types renamed":   {edits: []string{"member", "status", "base", "common"}},
		"private field":          {edits: []string{"cache int", "Added string"}},
		"nested field renamed":   {edits: []string{"Hash", "Sum"}, want: []string{"p.Report.Members.Hash: removed"}},
		"promoted field":         {edits: []string{"Seed", "seed"}, want: []string{"p.Report.Seed: removed"}},
		"method removed":         {edits: []string{"Name", "name"}, want: []string{"p.Report.Members.Name: removed"}},
		"type changed":           {edits: []string{"uint32", "string"}, want: []string{"p.Report.Members.Hash: changed from uint32 to string"}},
		"concrete method added":  {edits: []string{"type base", "func (member) Added() {}; type base"}},
		"interface method added": {edits: []string{"Stop()", "Stop(); Kill()"}, want: []string{"p.Report.Runtime.Kill: added to an interface"}},
		"interface sealed":       {edits: []string{"Stop()", "Stop(); seal()"}, want: []string{"p.Report.Runtime.seal: added to an interface"}},
		"embedded interface":     {edits: []string{"Stop()", "Stop(); error"}, want: []string{"p.Report.Runtime.Error: added to an interface"}},
		"unnamed interface":      {edits: []string{"Log()", "Log(); Sync()"}, want: []string{"p.Report.Logger.Sync: added to an interface"}},
		"sealed interface grows": {edits: []string{"private()", "private(); Added()"}},
		"array length":           {edits: []string{"[32]", "[64]"}, want: []string{"p.Report.Digest: changed from [32]byte to [64]byte"}},
		"channel restricted": {
			edits: []string{"chan bool", "<-chan bool"},
			want:  []string{"p.Report.Done: changed from chan bool to <-chan bool"},
		},
		"channel reversed": {
			edits: []string{"<-chan int8", "chan<- int8"},
			want:  []string{"p.Report.Events: changed from <-chan int8 to chan<- int8"},
		},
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

// Command reachable reports incompatible changes to every type that a program can reach through the public packages.
//
// Public packages expose internal types through aliases, fields and results. A program can use the fields and methods of such a type but
// cannot name it, so the type may be moved or renamed. apidiff compares these types only by name; this command compares their structure.
//
// Usage:
//
//	reachable OLD-CHECKOUT NEW-CHECKOUT PACKAGE...
package main

import (
	"context"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
)

const module = "github.com/etcd-drill/etcd-drill/"

func main() {
	if len(os.Args) < 4 {
		fmt.Fprintln(os.Stderr, "usage: reachable OLD-CHECKOUT NEW-CHECKOUT PACKAGE...")
		os.Exit(2)
	}
	changes, err := run(context.Background(), os.Args[1], os.Args[2], os.Args[3:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "reachable:", err)
		os.Exit(2)
	}
	for _, change := range changes {
		fmt.Fprintln(os.Stdout, change)
	}
}

func run(ctx context.Context, oldDir, newDir string, packages []string) ([]string, error) {
	before, err := load(ctx, oldDir, packages)
	if err != nil {
		return nil, err
	}
	after, err := load(ctx, newDir, packages)
	if err != nil {
		return nil, err
	}
	c := newComparison()
	for i, name := range packages {
		c.packages(name, before[i], after[i])
	}
	return c.changes, nil
}

// load compiles packages in the checkout dir and returns their type information.
func load(ctx context.Context, dir string, packages []string) ([]*types.Package, error) {
	list := exec.CommandContext(ctx, "go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}")
	for _, name := range packages {
		list.Args = append(list.Args, module+name)
	}
	list.Dir = dir
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("compile %s: %w", dir, err)
	}
	exportFiles := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exportFiles[path] = file
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exportFiles[path]) })
	var loaded []*types.Package
	for _, name := range packages {
		pkg, err := imports.Import(module + name)
		if err != nil {
			return nil, fmt.Errorf("load %s in %s: %w", name, dir, err)
		}
		loaded = append(loaded, pkg)
	}
	return loaded, nil
}

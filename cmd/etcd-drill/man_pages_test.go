package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestManPagesCoverEveryCommandAndFlag(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	root := newRoot(new(process))
	root.SetArgs([]string{"__man", dir})
	if err := root.Execute(); err != nil {
		t.Fatal(err)
	}
	index, err := os.ReadFile(filepath.Join(dir, "etcd-drill.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, cmd := range newRoot(new(process)).Commands() {
		name := "etcd-drill-" + cmd.Name()
		page, err := os.ReadFile(filepath.Join(dir, name+".1"))
		listed := strings.Contains(string(index), ".BR "+roffEscape(name)+" (1)")
		if want := cmd.IsAvailableCommand(); (err == nil) != want || listed != want {
			t.Errorf("%s: reading the page returned %v and listed is %t, want a listed page only for a visible command", name, err, listed)
		}
		for _, flag := range documentedFlags(cmd) {
			if err == nil && !strings.Contains(string(page), roffEscape(flagSyntax(flag))+`\fR`) {
				t.Errorf("%s does not describe --%s", name, flag.Name)
			}
		}
	}
}

func TestHelpTextIsNotInterpretedAsRoff(t *testing.T) {
	t.Parallel()
	const text = ".drill holds runs.\n'a' is a key.\n\n  check --rto \\\n  1m"
	const want = ".PP\n\\&.drill holds runs.\n\\(aqa\\(aq is a key.\n.PP\n.nf\n  check \\-\\-rto \\e\n  1m\n.fi\n"
	if got := roffParagraphs(text); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

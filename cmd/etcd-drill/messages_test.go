package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/spec"
)

func TestMessagesNameOnlyExistingCommands(t *testing.T) {
	t.Parallel()
	root := newRoot(new(process))
	root.InitDefaultCompletionCmd()
	mention := regexp.MustCompile("`etcd-drill ([a-z]+)[^`\n]*`")
	check := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, match := range mention.FindAllStringSubmatch(string(source), -1) {
			if cmd, _, err := root.Find(match[1:]); err != nil || cmd == root {
				t.Errorf("%s: %s is not a command", path, match[0])
			}
		}
		return err
	}
	for _, group := range []string{"cmd", "drill", "faults", "harness", "internal", "recovery"} {
		NewWithT(t).Expect(filepath.WalkDir(filepath.Join("../..", group), check)).To(Succeed())
	}
}

func TestFlagsCauseNoWarningsAboutFields(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	r, flags := parseCommandLine(t, "--members 1")
	g.Expect(r.validate(flags)).To(Succeed())
	s, _, err := r.parseScenario(scenarioText{name: "a.yaml", text: "members: 5\nsteps: [compact]"}, flags)
	g.Expect(spec.Warnings(s), err).To(BeEmpty())
}

package main

import (
	"os"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/release"
)

func TestEmbeddedTools(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{args: "etcdctl version", want: "etcdctl version: " + release.Default},
		{args: "etcdutl version", want: "etcdutl version: " + release.Default},
		{args: "etcdctl --help", want: "move-leader"},
		{args: "etcdutl snapshot status missing.db", code: 1, want: "missing.db"},
		{args: "etcdutl version --metrics=drill.prom", code: 1, want: "unknown flag: --metrics"},
		{args: "__complete etcdutl snapshot rest", want: "restore\t"},
		{args: "--write-out=json etcdutl version", code: exitUsage, want: "must be the first argument"},
	} {
		t.Run(c.args, func(t *testing.T) {
			t.Parallel()
			cmd := program(t, strings.Fields(c.args)...)
			out, err := cmd.CombinedOutput()
			if cmd.ProcessState.ExitCode() != c.code || !strings.Contains(string(out), c.want) {
				t.Errorf("got %v and output %q, want exit code %d and %q", err, out, c.code, c.want)
			}
			if left, err := os.ReadDir(cmd.Dir); err != nil || len(left) > 0 {
				t.Errorf("the working directory contains %v (%v), want nothing", left, err)
			}
		})
	}
}

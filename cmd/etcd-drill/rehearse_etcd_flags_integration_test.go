//go:build integration

package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
)

func TestAFlagThatABuildRejectsIsQuoted(t *testing.T) {
	t.Parallel()
	cmd := localBuild(t, "--etcd . --members 1 --fault kill --etcd-flag my-own=1 --out run")
	etcd := filepath.Join(cmd.Dir, "etcd")
	hidden := filepath.Join(t.TempDir(), "etcd")
	// Like an image, this build cannot be asked in advance.
	wrapper := "#!/bin/sh\n[ \"$2\" = --version ] || exec '" + hidden + "' \"$@\"\n"
	if err := errors.Join(os.Rename(etcd, hidden), os.WriteFile(etcd, []byte(wrapper), 0o700)); err != nil {
		t.Fatal(err)
	}
	NewWithT(t).Expect(requireExit(t, cmd, exitNoVerdict)).To(And(
		ContainSubstring("flag provided but not defined: -my-own"), Not(ContainSubstring("grpc-proxy"))))
}

//go:build integration

package main

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
)

func TestCheckFailsADirectoryWithACorruptWAL(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	dir, _ := brokenDataDir(t, "learners")
	args := []string{"check", dir, "--runtime", "process", "--members", "1"}
	requireExit(t, userCommand(t, args...), exitPassed) // without --etcd, an obstacle to an upgrade is only a warning
	files, err := filepath.Glob(filepath.Join(dir, "member/wal/*.wal"))
	g.Expect(files, err).NotTo(BeEmpty())
	g.Expect(os.WriteFile(files[0], []byte("not a WAL at all"), 0o600)).To(Succeed())
	g.Expect(requireExit(t, userCommand(t, args...), exitFailed)).To(ContainSubstring("the WAL cannot be read"))
}

//go:build integration

package main

import (
	"crypto/sha256"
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

func TestCheckFailsADatabaseWithACorruptMetaPage(t *testing.T) {
	t.Parallel()
	g := NewWithT(t)
	data, err := os.ReadFile("../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db")
	g.Expect(err).NotTo(HaveOccurred())
	copy(data[48:], "corrupt!")
	path := filepath.Join(t.TempDir(), "copy.db")
	g.Expect(os.WriteFile(path, data[:len(data)-sha256.Size], 0o600)).To(Succeed())
	cmd := userCommand(t, "check", path, "--runtime", "process", "--members", "1")
	g.Expect(requireExit(t, cmd, exitFailed)).To(ContainSubstring("meta page 0 is invalid"))
}

//go:build integration

package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
)

func TestCleanRemovesTheBackupOfKilledCommand(t *testing.T) {
	t.Parallel()
	const sentBytes = 2 << 20 // more than the buffers between a pipe and the extracted file hold
	restore := []string{"restore", "--yes", "--name", "a", "--data-dir", "data", "--manifest-dir", "none", "--unit", "none"}
	for name, args := range map[string][]string{
		"inspect": {"inspect"},
		"runbook": {"runbook"},
		"check":   {"check"},
		"restore": restore,
		"dry run": append(restore, "--dry-run"),
	} {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			cmd := userCommand(t, append(args, "/dev/stdin")...)
			clean := program(t, "clean") // in a different directory, and with a different $TMPDIR
			clean.Env = append([]string{}, cmd.Env...)
			cmd.Env = append(cmd.Env, "TMPDIR="+cmd.Dir)
			cmd.Stderr = t.Output()
			stdin, err := cmd.StdinPipe()
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(cmd.Start()).To(Succeed())
			g.Expect(stdin.Write(make([]byte, sentBytes))).To(Equal(sentBytes))
			g.Expect(cmd.Process.Kill()).To(Succeed())
			g.Expect(cmd.Wait()).NotTo(Succeed())

			g.Expect(extractedBackups(t, cmd.Dir)).To(HaveLen(1))
			requireExit(t, clean, exitPassed)
			g.Expect(extractedBackups(t, cmd.Dir)).To(BeEmpty())
		})
	}
}

func extractedBackups(t *testing.T, dir string) (paths []string) {
	t.Helper()
	NewWithT(t).Expect(fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == "backup.db" {
			paths = append(paths, path)
		}
		return err
	})).To(Succeed())
	return paths
}

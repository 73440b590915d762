//go:build integration && nightly

package drilltest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestAFailedScriptsOutputIsInTheLogAndNotInTheReport(t *testing.T) {
	g := gomega.NewWithT(t)
	script := filepath.Join(t.TempDir(), "save.sh")
	g.Expect(subprocess.WriteProgram(script, []byte("#!/bin/sh -eu\necho $ETCD_BUCKET/made-up\nexit 3\n"), 0o700)).To(gomega.Succeed())
	spec := singleMemberSpec()
	spec.BackupCommand = "env ETCD_BUCKET=tests " + script
	spec.Scenario = "steps:\n- backup: a\n- restore: a\n"
	log := gbytes.NewBuffer()
	t.Run("failed", func(t *testing.T) {
		result := drilltest.Run(outputRecorder{TB: t, output: log}, spec)
		gomega.NewWithT(t).Expect(os.ReadFile(filepath.Join(result.Folder, "report.json"))).NotTo(gomega.ContainSubstring("made-up"))
	})
	g.Expect(string(log.Contents())).To(gomega.ContainSubstring("tests/made-up"))
}

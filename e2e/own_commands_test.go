package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("rehearse with the user's backup and restore commands", func() {
	example := func(name string) string { return absolute("../docs/examples/recovery/" + name) }
	script := func(u user, name, text string) string {
		path := u.put(name, []byte("#!/bin/sh\nset -eu\n"+text+"\n"))
		Expect(os.Chmod(path, 0o700)).To(Succeed())
		return path
	}

	It("passes the manual's scripts with the built-in files", Label("full"), func(ctx SpecContext) {
		run := newUser().run("rehearse", "--backup-command", example("save.sh"), "--restore-command", example("restore-member.sh"))
		run.expectExit(ctx, 0)
		Expect(filepath.Glob(filepath.Join(run.out, "*", "report.json"))).To(HaveLen(5))
		run.expectNothingLeft(ctx)
	})

	It("reports the restore point that etcdutl sees, and stops a background process", func(ctx SpecContext) {
		u := newUser()
		status := tempPath("status.json")
		save := script(u, "save.sh", example("save.sh")+"\nsleep 3600 &")
		restore := script(u, "restore.sh", example("restore-member.sh")+`
etcdutl snapshot status "$DRILL_DATA_DIR.db" -w json >`+status)
		run := u.runSteps("backup: a; writes: 50; kill: all; restore: {name: a, bump: 1000000}",
			"--backup-command", save, "--restore-command", restore, "--auth", "--separate-wal")
		run.expectExit(ctx, 0)
		run.expectNothingLeft(ctx)

		var seen struct{ Revision int64 }
		Expect(json.Unmarshal(must(os.ReadFile(status)), &seen)).To(Succeed())
		recovered := run.report().Scenario.Recoveries()[0]
		Expect(recovered.RestorePoint).To(Equal(seen.Revision))
		Expect(recovered.Loss.Writes - recovered.Loss.Leases).To(Equal(writesAbove(run.drills()[0], 1, seen.Revision)))
		u.call("report", run.drills()[0]).expectExit(ctx, 0)
	})

	It("keeps the copies of a cluster's WALs until the last restore that needs them", func(ctx SpecContext) {
		u := processUser()
		counts := tempPath("counts")
		save := script(u, "save.sh", example("save.sh")+`
find "$DRILL_STORE/../.." -name wals | wc -l | tr -d ' ' >>`+counts)
		run := u.runSteps("backup: a; restore: a; backup: b; restore: a; backup: c",
			"--backup-command", save, "--restore-command", example("restore-member.sh"), "--members", "1")
		run.expectExit(ctx, 0)
		Expect(os.ReadFile(counts)).To(BeEquivalentTo("0\n1\n0\n"))
	})

	It("quotes a command's error without the password", func(ctx SpecContext) {
		u := processUser()
		restore := script(u, "restore.sh", `sleep 3600 & echo "cannot log in with $DRILL_PASSWORD"; exit 3`)
		run := u.runSteps("backup: a; restore: a", "--restore-command", restore, "--auth", "--members", "1")
		run.expectExit(ctx, 1)
		run.expectNothingLeft(ctx)
		Expect(run.report().Verdict.Explanation.Text).To(HaveSuffix("to restore m1: exit code 3; last output: cannot log in with [secret]"))
		u.call("report", run.drills()[0]).expectExit(ctx, 1)
	})

	DescribeTable("refuses what it cannot test", func(ctx SpecContext, args ...string) {
		processUser().call(append([]string{"rehearse", "--restore-command", example("restore-member.sh")}, args...)...).expectExit(ctx, 64)
	},
		Entry("Kubernetes", "--runtime", "kube"),
		Entry("a runbook", "--runbook", "true"),
		Entry("a heavy load", "--scenario", "builtin/recovery", "--load", "heavy"),
		Entry("a missing file", "--backup-command", "./missing.sh"),
	)
})

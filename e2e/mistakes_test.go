//go:build e2e

package e2e

import (
	"os"
	"path/filepath"

	"github.com/onsi/gomega/gbytes"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("the examples of mistakes", Label("nightly"), func() {
	paths, _ := filepath.Glob("../docs/examples/mistakes/*.yaml")
	It("exist", func() { Expect(paths).To(HaveLen(7)) })
	for _, path := range paths {
		It("pass "+filepath.Base(path), func(ctx SpecContext) {
			u := newUser()
			run := u.runScenario(path)
			run.expectExit(ctx, 0)
			run.expectNothingLeft(ctx)
			u.call("report", run.out).expectExit(ctx, 0)
		})
	}
})

// These are the rows of docs/mistakes.md that neither an example nor a spec in scenarios has.
var _ = DescribeTable("what etcd does with the wrong data", Label("nightly"),
	func(ctx SpecContext, steps, output string, args ...string) {
		run := newUser().runSteps(steps, args...)
		run.expectExit(ctx, 0)
		run.expectNothingLeft(ctx)
		Expect(run.Out).To(gbytes.Say(output))
	},
	Entry("the old majority while the forced member runs",
		"kill: [m2, m3]; copy-dir: old; recover: force-new-cluster; remove: [m2, m3]; start: {members: all, data: old, expect: refused}",
		"permanently removed"),
	Entry("a wiped former leader that was added later", "replace: m3; move-leader: m3; wipe: m3; start: {members: m3, expect: joined}",
		"same hash"),
	Entry("a restore with the same token under the same leader", stepsToRestoreOne("m1", "refused"), "tocommit"),
	Entry("a restore with the same token, as kubeadm checks it", stepsToRestoreOne("m3", "diverged"), "diverged", "--profile", "kubeadm"),
	Entry("a restore with the same token, with hash checks", stepsToRestoreOne("m3", "diverged")+"; wait: 15s", "disarmed the CORRUPT alarm",
		"--profile", "hash-checks"),
	Entry("a snapshot in the old directory", "backup: a; writes: 100; stop: m3; start: {members: m3, data: a, expect: joined}", "same hash"),
)

// stepsToRestoreOne returns the steps that wipe m3 under the given leader, and restore it with the cluster's token.
func stepsToRestoreOne(leader, outcome string) string {
	return "backup: a; writes: 100; move-leader: " + leader + "; wipe: m3; start: {members: m3, data: a, by: restore, expect: " + outcome + "}"
}

var _ = Describe("restore-corrupt with the user's commands", func() {
	const (
		savePlain = `etcdctl --endpoints "$DRILL_ENDPOINTS" snapshot save "$DRILL_STORE/etcd.db"`
		restore   = `etcdutl snapshot restore "$DRILL_STORE/etcd.db" --data-dir "$DRILL_DATA_DIR" --name "$DRILL_NAME" ` +
			`--initial-advertise-peer-urls "$DRILL_PEER_URL" --initial-cluster "$DRILL_INITIAL_CLUSTER" --initial-cluster-token "$DRILL_TOKEN"`
		unchecked = restore + " --skip-hash-check"
		givesUp   = restore + " || exit 124"
	)
	commands := func(u user, save, restore string) (args []string) {
		for flag, text := range map[string]string{"backup-command": save, "restore-command": restore} {
			path := u.put(flag+".sh", []byte("#!/bin/sh\nset -eu\n"+text+"\n"))
			Expect(os.Chmod(path, 0o700)).To(Succeed())
			args = append(args, "--"+flag, path)
		}
		return args
	}
	example := func(name string) string { return absolute("../docs/examples/recovery/" + name) }

	DescribeTable("in the user's own file",
		func(ctx SpecContext, save, restore string, exit int, output string) {
			u := processUser()
			run := u.runSteps("backup: a; restore-corrupt: a", append(commands(u, save, restore), "--members", "1")...)
			run.expectExit(ctx, exit)
			run.expectNothingLeft(ctx)
			Expect(run.Out).To(gbytes.Say(output))
			u.call("report", run.drills()[0]).expectExit(ctx, exit)
		},
		Entry("fails a script that skips the hash check", savePlain, unchecked, 1,
			`accepted a backup with a wrong checksum in the file "etcd.db"`),
		Entry("passes the manual's scripts", Label("nightly"), example("save.sh"), example("restore-member.sh"), 0,
			`refused a backup with a flipped bit in the file "etcd.db.gz"`),
		Entry("fails a script that hides the error", Label("nightly"),
			savePlain, restore+" || true", 1, `accepted a backup with a wrong checksum`),
		Entry("has no verdict if the largest file is not needed", Label("nightly"),
			savePlain+`; head -c 9000000 /dev/zero >"$DRILL_STORE/volume"`, restore, 2,
			`the file "volume", so the corrupt part of that file was not needed`),
		Entry("has no verdict after a timeout", Label("nightly"), savePlain, givesUp, 2, "is not a refusal"),
		Entry("has no verdict if the script always fails", Label("nightly"), savePlain, "exit 1", 2, "refused an intact copy"),
	)
})

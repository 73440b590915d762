//go:build integration

package main

import (
	"testing"

	. "github.com/onsi/gomega"
)

func TestRestoredMembersGetEtcdFlags(t *testing.T) {
	t.Parallel()
	run := func(code int, args ...string) string {
		return requireExit(t, userCommand(t, append(args, realSnapshot(t), "--runtime", "process", "--members", "1")...), code)
	}
	g := NewWithT(t)
	g.Expect(run(exitPassed, "bench", "--count", "1", "--etcd-flag", "max-wals=2")).To(ContainSubstring("# etcd flags: max-wals=2"))
	for _, command := range []string{"check", "bench"} {
		g.Expect(run(exitNoVerdict, command, "--etcd-flag", "misspelled=1", "--etcd-flag", "max-wals=2", "--etcd-flag", "removed=1")).To(
			And(ContainSubstring("not defined: -misspelled"), ContainSubstring("-removed")))
	}
	g.Expect(run(exitFailed, "check", "--etcd-flag", "quota-backend-bytes=20000")).To(
		And(ContainSubstring("ran with quota-backend-bytes=20000"), Not(ContainSubstring("different etcd build"))))
	g.Expect(run(exitUsage, "check", "--etcd", "3.7", "--etcd-flag", "misspelled=1", "--etcd-flag", "removed=1")).To(
		And(ContainSubstring("misspelled=1"), ContainSubstring("removed=1")))
}

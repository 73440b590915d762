package main

import (
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
)

func TestRestoresRefuseUnsafeEtcdFlags(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]string{
		"client-cert-auth=false":          "cannot be changed",
		"enable-distributed-tracing=true": "could expose",
		"experimental-enable-v2v3=/":      "could expose",
		"election-timeout=2s":             "election-timeout=2000",
	} {
		for _, command := range []string{"check", "bench"} {
			output := requireExit(t, userCommand(t, command, realSnapshot(t), "--runtime", "process", "--etcd-flag", setting), exitUsage)
			NewWithT(t).Expect(output).To(ContainSubstring(want))
		}
	}
}

func TestRestoredMembersGetEtcdFlags(t *testing.T) {
	etcdtest.SkipIfShort(t)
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

//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// endlessStep lasts longer than any spec.
const endlessStep = "wait: 1h"

// behind returns the user with a shell script in place of the binary. The script has the binary in $DRILL.
func (u user) behind(script string) user {
	GinkgoHelper()
	u.env = append(u.env, "DRILL="+u.program)
	u.program = u.put("wrapper.sh", []byte("#!/bin/sh\n"+script+"\n"))
	Expect(os.Chmod(u.program, 0o700)).To(Succeed())
	return u
}

// startEndlessStep returns when the step is running.
func (c *caller) startEndlessStep(ctx context.Context) {
	GinkgoHelper()
	c.send(endlessStep)
	Eventually(ctx, func() ([]byte, error) { return os.ReadFile(filepath.Join(c.out, "events.jsonl")) }).Should(ContainSubstring(endlessStep))
}

var _ = Describe("the cleanup of rehearse --app -", func() {
	DescribeTable("interrupts a step", func(ctx SpecContext, signal syscall.Signal) {
		enableHangups()
		c := newUser().serve("--members", "1")
		c.started(ctx)
		c.startEndlessStep(ctx)
		if signal == 0 {
			Expect(c.input.Close()).To(Succeed())
			c.expectEnd(ctx, 2, report.NoVerdict, `ended before "finish"`)
		} else {
			c.Signal(signal)
			c.expectEnd(ctx, 130, report.NoVerdict, "interrupted")
		}
	},
		Entry("at the end of the input", syscall.Signal(0)),
		Entry("at SIGTERM", Label("nightly"), syscall.SIGTERM),
		Entry("at SIGINT", Label("nightly"), syscall.SIGINT),
		Entry("at SIGHUP", Label("nightly"), syscall.SIGHUP),
	)

	It("follows --timeout, however far the start has got", Label("nightly"), func(ctx SpecContext) {
		c := processUser().serve("--members", "1", "--timeout", "2s")
		c.expectExit(ctx, 2)
		Expect(string(c.Out.Contents())).To(MatchRegexp(`timed out after 2s \(--timeout\).*"result":"unproved"}\n$`))
		c.expectNothingLeft(ctx)
	})

	// The shell is the test. The spec keeps the input open, as a process that the test has forked would.
	DescribeTable("follows a test that is killed during a step", Label("nightly"), func(ctx SpecContext, choice host.Choice, killsGroup bool) {
		c := userWithDiskFaults(choice).behind(`exec setsid sh -c '"$DRILL" "$@"; exit' sh "$@"`).serve("--fault", "hang-disk")
		c.started(ctx)
		c.do(ctx, "hang-disk: m1", "pause: m2")
		c.startEndlessStep(ctx)
		pid := c.Command.Process.Pid
		if killsGroup {
			pid = -pid
		}
		Expect(syscall.Kill(pid, syscall.SIGKILL)).To(Succeed())
		Expect(c.next(ctx)).To(And(HaveField("Result", report.NoVerdict), HaveField("Error", ContainSubstring("has exited"))))
		c.expectNothingLeft(ctx)
		Expect(os.ReadFile("/proc/self/mounts")).NotTo(Or(ContainSubstring(c.runs()[0]), ContainSubstring(c.out)))
	},
		Entry("with its process group", host.Process, true),
		Entry("alone", host.Process, false),
		Entry("with its process group, in containers", host.Docker, true),
		Entry("alone, in containers", host.Docker, false),
	)

	DescribeTable("does not start early behind a script", Label("nightly"), func(ctx SpecContext, script string) {
		c := newUser().behind(script).serve("--members", "1")
		c.started(ctx)
		c.do(ctx, "wait: 500ms")
		c.finish(ctx)
	},
		Entry("that uses exec", `exec "$DRILL" "$@"`),
		Entry("that waits", `"$DRILL" "$@"; exit`),
	)

	It("does not start when only the thread that started the binary exits", Label("nightly"), func(ctx SpecContext) {
		started := make(chan *caller, 1)
		go func() {
			defer GinkgoRecover()
			defer close(started)
			runtime.LockOSThread() // the thread exits with the goroutine
			c := newUser().serve("--members", "1")
			c.started(ctx)
			started <- c
		}()
		c := <-started
		Expect(c).NotTo(BeNil())
		c.do(ctx, "wait: 500ms")
		c.finish(ctx)
	})

	// The reader of a FIFO exits as soon as the shell has opened it, and the shell waits for that.
	const brokenPipe = `mkfifo pipe; true <pipe & exec 9>pipe; wait; exec "$DRILL" "$@" `

	It("follows a closed output", Label("nightly"), func(ctx SpecContext) {
		c := newUser().behind(brokenPipe+">&9").serve("--members", "1")
		c.expectExit(ctx, 2)
		Expect(c.report().Failure).To(ContainSubstring("broken pipe"))
		Expect(strings.Fields(string(c.Err.Contents()))).To(ContainElements("broken", HavePrefix("pipe")))
		c.expectNothingLeft(ctx)
	})

	It("ignores a closed standard error", Label("nightly"), func(ctx SpecContext) {
		c := newUser().behind(brokenPipe+"2>&9").serve("--members", "1")
		c.started(ctx)
		c.do(ctx, "kill: m1")
		c.finish(ctx)
	})
})

//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/gexec"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/recovery"
)

var _ = Describe("restore on Linux", Label("nightly"), func() {
	It("leaves the node unchanged if the disk is full", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		small := filepath.Dir(tempPath("small"))
		mountForSpec("tmpfs", small, "tmpfs", "size=150m,mode=700")
		Expect(os.CopyFS(small, os.DirFS(a.dataDir))).To(Succeed())
		a.dataDir = small
		a.expectRefusal(ctx, 2, recovery.ErrNoSpace, backup)

		By("filling the disk after the free space was checked")
		Expect(unix.Mount("tmpfs", small, "tmpfs", unix.MS_REMOUNT, "size=400m")).To(Succeed())
		// This etcdutl wrapper fills the disk, runs the real etcdutl, and then frees the space again.
		script := tempPath("etcdutl")
		text := fmt.Sprintf("#!/bin/sh\ncat /dev/zero >%[1]s/filler 2>/dev/null\n%[2]s/etcdutl \"$@\"\ncode=$?\nrm %[1]s/filler\nexit $code\n",
			small, filepath.Dir(a.etcd))
		Expect(os.WriteFile(script, []byte(text), 0o700)).To(Succeed())
		a.expectRefusal(ctx, 2, recovery.ErrNoSpace, backup, "--etcd", filepath.Dir(script))
	})

	It("works as an init container that has only the binary, its variables and its volumes", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		a.wipe()
		plan := a.restored(ctx, backup, "--dry-run").plan()
		image := filepath.Dir(tempPath("image"))
		a.dataDir = filepath.Join(image, "data")
		// Only root may change the owner. For other users, mountForSpec ends the spec.
		Expect(errors.Join(os.Chmod(image, 0o755), os.Mkdir(filepath.Join(image, "proc"), 0o555), os.Mkdir(a.dataDir, 0o700),
			os.Chown(a.dataDir, nobody, nobody))).To(Or(Succeed(), MatchError(os.ErrPermission)))
		mountForSpec("proc", filepath.Join(image, "proc"), "proc", "")
		Expect(os.WriteFile(filepath.Join(image, "etcd-drill"), must(os.ReadFile(suite.program)), 0o755)).To(Succeed())
		Expect(os.WriteFile(filepath.Join(image, "backup.gz"), must(os.ReadFile(gzipFile(backup))), 0o644)).To(Succeed())
		Expect(os.WriteFile(filepath.Join(image, "backup.db"), must(os.ReadFile(backup)), 0o644)).To(Succeed())
		inContainer := func(args ...string) {
			GinkgoHelper()
			cmd := exec.Command("/etcd-drill", append([]string{"restore"}, args...)...)
			cmd.Dir = "/"
			cmd.Env = []string{"ETCD_NAME=a", "ETCD_DATA_DIR=/data", "ETCD_INITIAL_ADVERTISE_PEER_URLS=" + a.peerURL, "ETCD_INITIAL_CLUSTER=x"}
			cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: image, Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
			Eventually(ctx, must(gexec.Start(cmd, GinkgoWriter, GinkgoWriter))).Should(gexec.Exit(0))
		}
		inContainer("/backup.db", "--dry-run")
		inContainer("/backup.gz", "--plan", plan, "--yes")
		a.start()
		a.write(ctx, "later")
		cluster.stop(ctx)

		By("restarting the pod after the backup has been deleted")
		Expect(os.Remove(filepath.Join(image, "backup.gz"))).To(Succeed())
		inContainer("/backup.gz", "--plan", plan, "--yes")
		a.start()
		cluster.expectKeys(ctx, "before", "later")
	})

	It("keeps the data of a wiped member that has joined the restored cluster by itself", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b")
		a, b := cluster[0], cluster[1]
		a.wipe()
		b.wipe()
		plan := a.restored(ctx, backup).plan()
		a.start()
		// b's restore waits at the prompt while etcd on b joins the cluster, so the confirmation arrives after b has received data.
		waiting, keyboard := b.ask(ctx, backup, "--plan", plan)

		Eventually(ctx, func() (net.Conn, error) { return net.Dial("tcp", strings.TrimPrefix(a.peerURL, "http://")) }).Should(Not(BeNil()))
		b.flags = append(b.flags, "--initial-cluster-state=existing")
		b.start()
		a.write(ctx, "later")
		cluster.expectKeys(ctx, "before", "later")
		cluster[1:].stop(ctx)
		must(io.WriteString(keyboard, "y\n"))
		waiting.expectExit(ctx, 0)
		Expect(filepath.Join(b.dataDir, "etcd-drill")).NotTo(BeADirectory(), "the data directory should not have been swapped")

		b.start()
		cluster.expectKeys(ctx, "before", "later")
		b.expectNoChange(func() { b.restored(ctx, backup, "--plan", plan) })
	})

	It("asks on a terminal, and changes nothing unless the answer is yes", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		a.expectNoChange(func() {
			a.answer(ctx, "\n", backup).expectExit(ctx, 2)
			a.answer(ctx, "no\n", backup).expectExit(ctx, 2)
			p := a.answer(ctx, "", backup)
			p.Interrupt()
			p.expectExit(ctx, 130)
		})
		a.answer(ctx, "y\n", backup).expectExit(ctx, 0)
		a.start()
		cluster.expectKeys(ctx, "before")
	})
})

// mountForSpec mounts a file system until the spec ends.
func mountForSpec(source, dir, fsType, options string) {
	GinkgoHelper()
	require("the permission to mount a file system", unix.Mount(source, dir, fsType, 0, options))
	DeferCleanup(unix.Unmount, dir, unix.MNT_DETACH)
}

// answer is like ask, but also types the text.
func (n *ownNode) answer(ctx context.Context, text string, args ...string) *invocation {
	GinkgoHelper()
	p, keyboard := n.ask(ctx, args...)
	must(io.WriteString(keyboard, text))
	return p
}

// ask starts a restore whose standard input is a terminal, and waits for the confirmation prompt.
func (n *ownNode) ask(ctx context.Context, args ...string) (_ *invocation, keyboard io.Writer) {
	GinkgoHelper()
	master := must(os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0))
	DeferCleanup(master.Close)
	Expect(unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)).To(Succeed())
	number := must(unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN))
	tty := must(os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0))
	DeferCleanup(tty.Close)
	interactive := *n
	interactive.stdin = tty
	p := interactive.restore(args...)
	Eventually(ctx, p.Err).Should(gbytes.Say(`\[y/N\]`))
	return p, master
}

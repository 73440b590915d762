//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/diskspace"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

var _ = Describe("backup on a member's host", Label("nightly"), func() {
	It("leaves the member its disk space for 30 jobs, and recovers from a shortage by itself", func(ctx SpecContext) {
		a := newOwnCluster(ctx, "http", "a")[0]
		mountForSpec("tmpfs", a.home, "tmpfs", "size=950m,mode=700")
		a.start()
		DeferCleanup(a.kill) // before the file system is unmounted
		client := a.client(ctx)
		for i := range 256 {
			must(client.Put(ctx, fmt.Sprint("large", i), strings.Repeat("x", 60<<10)))
		}
		must(client.Defragment(ctx, a.clientURL)) // commits the writes, so that the size is final
		size := must(client.Status(ctx, a.clientURL)).DbSize
		const walGrowth = 4 * 64_000_000 // the member has two of its six WAL files
		free := func() int64 {
			_, bytes := diskspace.Free(a.home)
			return int64(bytes)
		}
		leaveFree := func(name string, bytes int64) {
			file := must(os.Create(filepath.Join(a.home, name)))
			Expect(unix.Fallocate(int(file.Fd()), 0, 0, free()-bytes)).To(Succeed())
			Expect(file.Close()).To(Succeed())
		}
		files := func(pattern string) []string { return must(filepath.Glob(filepath.Join(a.home, "backups", pattern))) }
		job := func(code int, upload string) string {
			GinkgoHelper()
			p := a.call("backup", "backups", a.clientURL, "--keep-last", "1", "--upload", upload)
			p.expectExit(ctx, code)
			must(client.Put(ctx, "small", "value"))
			Expect(free()).To(BeNumerically(">=", walGrowth+diskspace.Reserve+size))
			Expect(len(files("*-unverified.db"))).To(BeNumerically("<=", 1))
			return p.message()
		}
		leaveFree("ballast", walGrowth+288<<20+5*size+size*29/10) // what the manual says that a job needs, and less than three backups

		By("keeping the backups that were not uploaded, until there is room only to save")
		for range 19 {
			job(2, "false")
		}
		Expect(files("*.db")).To(HaveLen(4))
		Expect(job(2, "false")).To(ContainSubstring("to verify the snapshot"))

		By("writing nothing while there is no room to save")
		before := files("*.db")
		leaveFree("other", walGrowth+diskspace.Reserve+size*3/2)
		for range 9 {
			Expect(job(2, "false")).To(And(ContainSubstring("to save a snapshot"), ContainSubstring(filepath.Base(before[0]))))
		}
		Expect(files("*.db")).To(Equal(before))

		By("catching up once the upload works")
		Expect(os.Remove(filepath.Join(a.home, "other"))).To(Succeed())
		job(0, "true")
		Expect(files("*.db")).To(HaveLen(2))
		Expect(a.results(ctx)).To(And(HaveLen(30), HaveEach(BeElementOf("JOB FAILED", "PASSED"))))
		Expect(filepath.Glob(filepath.Join(a.home, ".drill/*/report.html"))).To(HaveLen(4), "runs with evidence")

		By("aborting a verification during which the space runs out")
		script := a.put("fill.sh", fmt.Appendf(nil, "#!/bin/sh\nhead -c %d /dev/zero >%s/other\nexec sleep 600\n", free()-200<<20, a.home))
		Expect(os.Chmod(script, 0o700)).To(Succeed())
		p := a.call("backup", "backups", a.clientURL, "--verify", script)
		p.expectExit(ctx, 2)
		Expect(p.message()).To(ContainSubstring("verify the snapshot: " + diskspace.ErrLow.Error()))
		Expect(files("*-unverified.db")).To(HaveLen(2))
		must(client.Put(ctx, "small", "value"))
	})

	It("recognizes its member under a new host name, but not another with the same ID and data", func(ctx SpecContext) {
		if exec.Command("unshare", "--uts", "true").Run() != nil {
			needs.Missing(GinkgoT(), "the permission to change the host name")
		}
		a := newOwnCluster(ctx, "http", "a")[0]
		startAndFill := func() {
			a.start()
			must(a.client(ctx).Put(ctx, "key", "value"))
		}
		inContainer := a.user
		inContainer.program = "unshare"
		job := func(host string, wantFiles int) string {
			GinkgoHelper()
			p := inContainer.call("--uts", "sh", "-c", `echo "$0" >/proc/sys/kernel/hostname && exec "$@"`, host,
				a.program, "backup", "backups", a.clientURL, "--keep-last", "1")
			p.expectExit(ctx, 0)
			Expect(filepath.Glob(filepath.Join(a.home, "backups", "*.db"))).To(HaveLen(wantFiles))
			return string(p.Out.Contents())
		}
		startAndFill()
		job("first", 1)
		job("second", 1)
		a.kill()
		startAndFill()
		Expect(job("restarted", 1)).NotTo(ContainSubstring("host name"))
		a.wipe()
		startAndFill()
		must(a.client(ctx).Put(ctx, "key", "value"))
		Expect(job("twin", 2)).To(ContainSubstring("fixed host name"))
	})

	It("verifies with the unit's etcd only if it works and nobody but root can change it", func(ctx SpecContext) {
		needs.Root(GinkgoT())
		a := newUnit(newOwnCluster(ctx, "http", "a")[0])
		a.env = append(a.env, envEtcd+"=")
		a.systemctl("start")
		a.write(ctx, "key")
		p := a.run("backup", "backups", "--manifest-dir", a.manifests)
		p.expectExit(ctx, 0)
		Expect(p.report()).To(And(HaveField("Runtime.EtcdOrigin", "from etcd.service"), HaveField("Job.Notes", BeEmpty())))

		expectEmbedded := func(reason string) {
			GinkgoHelper()
			p := a.run("backup", "backups", "--manifest-dir", a.manifests)
			p.expectExit(ctx, 0)
			Expect(p.report().Runtime.EtcdOrigin).To(Equal(linked().Origin()))
			Expect(string(p.Out.Contents())).To(And(ContainSubstring(reason), Not(ContainSubstring("Warning"))))
			a.call("report", p.out).expectExit(ctx, 0)
		}
		etcdutl := filepath.Join(filepath.Dir(a.etcd), "etcdutl")
		cannotRestore := fmt.Appendf(nil, "#!/bin/sh\ntest \"$1\" = version && exec %s etcdutl version\n", suite.program)
		Expect(errors.Join(os.Remove(etcdutl), os.WriteFile(etcdutl, cannotRestore, 0o700))).To(Succeed())
		expectEmbedded("gave no verdict")

		Expect(os.Chmod(filepath.Dir(a.etcd), 0o775)).To(Succeed())
		expectEmbedded(node.ErrUntrusted.Error())
	})
})

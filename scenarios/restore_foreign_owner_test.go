package scenarios_test

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/gexec"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/harness/linked"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// etcdutl creates files that only their owner can read. Here root runs the restore, and etcd runs as a different user.
//
// Steps do not suffice, because they run etcdutl and etcd as the same user.
var _ = Describe("restored as root", Label("etcd", "disaster:restored-as-root", "size:1"), func() {
	It("etcd exits with \"permission denied\" as a different user, and starts after a chown",
		Label("issue:rke2#6466", "issue:etcd#14851", "via:chown", "nightly"), func(ctx SpecContext) {
			if os.Geteuid() != 0 || suite.runtime.Name() != string(host.Process) {
				Skip("requires root and the process runtime")
			}
			const user = 12345
			l := loseAll(ctx, recovery.SavedSnapshot)

			By("planning the recovery")
			plan := must(l.Plan(l.source, l.down, identity.FreshToken()))
			home := publicTempDir()
			binDir := binaryDir(ctx, suite.Etcd, filepath.Join(home, "bin"))

			By("restoring as root")
			restore := exec.CommandContext(ctx, "sh", "-c", strings.Join(plan.Commands(), "\n"))
			restore.Dir = home
			restore.Env = []string{"PATH=" + binDir}
			Expect(restore.CombinedOutput()).Error().NotTo(HaveOccurred())

			place := must(l.old.Site().Place(plan.Members[0].Name))
			place.DataDir = filepath.Join(home, plan.Members[0].DataDir)
			etcd := filepath.Join(home, "etcd") // the cache is owned by root
			Expect(os.WriteFile(etcd, must(os.ReadFile(filepath.Join(binDir, "etcd"))), 0o755)).To(Succeed())
			start := func() *gexec.Session {
				cmd := exec.Command(etcd, harness.Flags(plan.Layout, plan.Layout.Seats[0], place)...)
				cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
				session := must(gexec.Start(cmd, GinkgoWriter, GinkgoWriter))
				DeferCleanup(func() { session.Kill().Wait(timeout) })
				return session
			}

			By("starting etcd as a different user")
			refused := start()
			Eventually(ctx, refused).Should(gexec.Exit())
			Expect(refused.ExitCode()).NotTo(BeZero())
			Expect(refused.Err).To(gbytes.Say("permission denied"))

			By("changing the owner and restarting etcd")
			Expect(chown(place.DataDir, user)).To(Succeed())
			Eventually(ctx, start().Err).Should(gbytes.Say("ready to serve client requests"))
		})
})

// binaryDir returns a directory with the binaries of the given etcd. The embedded etcd is installed into dir.
func binaryDir(ctx context.Context, etcd, dir string) string {
	GinkgoHelper()
	switch {
	case release.IsFolder(etcd):
		return etcd
	case etcd == "" || linked.Etcd().Is(etcd):
		Expect(linked.Etcd().Install(dir)).To(Succeed())
		return dir
	}
	return filepath.Dir(must(release.Build(ctx, release.Request{Version: etcd, CacheDir: suite.Cache})).Etcd)
}

// publicTempDir creates a temporary directory that every user can access.
func publicTempDir() string {
	GinkgoHelper()
	dir := must(os.MkdirTemp("/var/tmp", "etcd-drill-scenario-"))
	DeferCleanup(os.RemoveAll, dir)
	Expect(os.Chmod(dir, 0o755)).To(Succeed())
	return dir
}

// chown changes the owner of dir and its contents to uid.
func chown(dir string, uid int) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, uid, uid)
	})
}

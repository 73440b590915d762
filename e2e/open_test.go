//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
)

// userShell runs commands as a user would type them into a terminal.
type userShell struct {
	dir    string
	env    []string
	pasted string // runs before every script
}

// shell returns a shell in the user's home directory, with etcd-drill and the embedded etcd's binaries in $PATH.
func (u user) shell(env ...string) userShell {
	GinkgoHelper()
	bin := installEmbeddedEtcd()
	Expect(os.Symlink(u.program, filepath.Join(bin, "etcd-drill"))).To(Succeed())
	return userShell{dir: u.home, env: append([]string{
		"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + u.home, "LC_ALL=C.UTF-8",
		"ETCD_DRILL_STATE_DIR=" + u.state, "ETCD_DRILL_RUNTIME=" + string(u.choice),
		"ETCDCTL_DIAL_TIMEOUT=1m", // for a busy machine
	}, env...)}
}

// run runs a script and returns its standard output. The error includes its standard error.
func (s userShell) run(ctx context.Context, script string) (string, error) {
	cmd := exec.CommandContext(ctx, "bash", "-c", s.pasted+"\n"+script)
	cmd.Dir = s.dir
	cmd.Env = s.env
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	GinkgoWriter.Printf("$ %s\n%.2000s%s", script, out, &stderr)
	if err != nil {
		err = fmt.Errorf("%w: %s", err, &stderr)
	}
	return string(out), err
}

// awaitEnvironment waits until the open command serves its backup, and returns everything that it printed to standard output.
func (p *invocation) awaitEnvironment(ctx context.Context) string {
	GinkgoHelper()
	Eventually(ctx, func() ([]byte, error) {
		if code := p.ExitCode(); code >= 0 {
			return nil, StopTrying(fmt.Sprintf("open exited with code %d: %s", code, p.Err.Contents()))
		}
		return p.Out.Contents(), nil
	}).Should(HaveSuffix("\n"))
	return string(p.Out.Contents())
}

// closeBackup presses Ctrl-C, and checks that the open command leaves nothing behind.
func (p *invocation) closeBackup(ctx context.Context) {
	GinkgoHelper()
	p.Signal(syscall.SIGINT)
	p.expectExit(ctx, 130)
	Expect(p.processes()).To(BeEmpty())
	Expect(filepath.Glob(filepath.Join(p.user.home, ".drill", "*", "work"))).To(BeEmpty())
}

var _ = Describe("open", func() {
	It("serves a backup with users, an alarm and a lease, read-only and privately", Label("command:open"), func(ctx SpecContext) {
		cluster := startCluster(ctx, drill.Spec{Members: 1, Auth: true})
		client := cluster.client(ctx)
		cluster.put(ctx, map[string]string{"/a": "old"})
		cluster.put(ctx, map[string]string{"/a": "new"})
		lease := must(client.Grant(ctx, 3600)).ID
		must(client.Put(ctx, "/leased", "held", clientv3.WithLease(lease)))
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: uint64(cluster.Members()[0].ID()), Alarm: pb.AlarmType_NOSPACE}
		must(pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(ctx, alarm))
		backup := cluster.snapshot(ctx)
		before := digest(backup)

		u := processUser()
		sh := u.shell("ETCDCTL_USER=someone:wrong", "ETCDCTL_ENDPOINTS="+cluster.endpoints(ctx)[0])
		u.home = filepath.Join(u.home, "it's $(touch injected)\n`here`")
		Expect(os.Mkdir(u.home, 0o755)).To(Succeed())
		p := u.call("open", backup)
		sh.pasted = "set -e\n" + strings.Repeat(p.awaitEnvironment(ctx), 2)

		Expect(sh.run(ctx, `etcdctl get "" --prefix`)).To(Equal("/a\nnew\n/leased\nheld\n"))
		Expect(sh.run(ctx, `etcdctl get /a --rev 2`)).To(Equal("/a\nold\n"))
		Expect(sh.run(ctx, `etcdctl lease list`)).To(ContainSubstring("%016x", lease))
		Expect(sh.run(ctx, `etcdctl user list`)).To(ContainSubstring("root"))
		Expect(sh.run(ctx, `etcdctl endpoint health --cluster`)).Error().NotTo(HaveOccurred())
		Expect(sh.run(ctx, `etcdctl put /a changed`)).Error().To(MatchError(ContainSubstring("read-only")))
		Expect(filepath.Join(sh.dir, "injected")).NotTo(BeAnExistingFile())
		everyFile(filepath.Join(u.home, ".drill"), func(path string, info fs.FileInfo) {
			if strings.HasSuffix(path, ".pem") || filepath.Base(filepath.Dir(path)) == ".drill" {
				Expect(info.Mode().Perm()&0o077).To(BeZero(), path)
			}
		})

		p.closeBackup(ctx)
		Expect(digest(backup)).To(Equal(before))
	})

	It("keeps leases and their keys after their TTL", Label("nightly"), func(ctx SpecContext) {
		const ttl = 10 // long enough to save the snapshot on a busy machine
		cluster := startCluster(ctx, drill.Spec{Members: 1})
		client := cluster.client(ctx)
		lease := must(client.Grant(ctx, ttl)).ID
		must(client.KeepAlive(ctx, lease))
		must(client.Put(ctx, "/leader", "a", clientv3.WithLease(lease)))
		u := processUser()
		p := u.call("open", cluster.snapshot(ctx))
		sh := u.shell()
		sh.pasted = p.awaitEnvironment(ctx)

		By("waiting until a later, longer lease has expired in the original cluster")
		later := must(client.Grant(ctx, ttl+3)).ID
		Eventually(ctx, func() []clientv3.LeaseStatus { return must(client.Leases(ctx)).Leases }).
			ShouldNot(ContainElement(HaveField("ID", later)))
		Expect(sh.run(ctx, "etcdctl get /leader")).To(Equal("/leader\na\n"))
		Expect(sh.run(ctx, fmt.Sprintf("etcdctl lease timetolive --keys %x", lease))).To(ContainSubstring("/leader"))
	})

	It("serves a Kubernetes backup to the embedded etcdctl if no tool is installed", Label("nightly"), func(ctx SpecContext) {
		u := processUser()
		u.env = []string{"PATH=" + u.home, envAPIServer + "="}
		p := u.call("open", absolute(kubernetesBackup))
		sh := userShell{dir: u.home, env: u.env, pasted: p.awaitEnvironment(ctx)}
		Expect(string(p.Err.Contents())).To(MatchRegexp(`Warning: .*kube-apiserver`))
		Expect(sh.pasted).NotTo(ContainSubstring("KUBECONFIG"))
		Expect(sh.run(ctx, "etcdctl get --keys-only /registry/namespaces/default")).To(HavePrefix("/registry/namespaces/default\n"))
		p.closeBackup(ctx)

		By("failing if the user asked for the kube-apiserver")
		p = u.call("open", absolute(kubernetesBackup), "--etcd-prefix", "/registry")
		p.expectExit(ctx, 2)
		Expect(p.Out.Contents()).To(BeEmpty())
		Expect(p.processes()).To(BeEmpty())
	})

	It("exits if its etcd is killed", Label("nightly"), func(ctx SpecContext) {
		p := processUser().call("open", startCluster(ctx, drill.Spec{Members: 1}).snapshot(ctx))
		environment := p.awaitEnvironment(ctx)
		runID := regexp.MustCompile(`\.drill/(\w+)/`).FindStringSubmatch(environment)[1]
		runtime := p.user.runtime(ctx)
		DeferCleanup(runtime.Close)
		must(runtime.Sweep(ctx, runID))
		Eventually(ctx, p.Session).Should(gexec.Exit(2))
	})
})

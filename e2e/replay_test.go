//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"

	"github.com/etcd-drill/etcd-drill/internal/backups/replay"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

var _ = Describe("replay", func() {
	It("recovers every write after all databases have been destroyed", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a", "b", "c")
		a := cluster[0]
		a.write(ctx, "last")
		for _, n := range cluster {
			n.kill()
			Expect(os.WriteFile(filepath.Join(n.dataDir, "member/snap/db"), []byte("destroyed"), 0o600)).To(Succeed())
		}
		archive := tempPath("b.tar.gz")
		Expect(exec.Command("tar", "-C", cluster[1].dataDir, "-czf", archive, ".").Run()).To(Succeed())

		By("being pointed to the command")
		Expect(string(a.restored(ctx, backup, "--dry-run").Err.Contents())).To(ContainSubstring("2 write requests"))
		inspection := a.call("inspect", a.dataDir)
		inspection.expectExit(ctx, 1)
		Expect(string(inspection.Out.Contents())).To(ContainSubstring("etcd-drill replay"))
		for _, dir := range []string{a.dataDir, filepath.Join(a.dataDir, "member/wal")} {
			Eventually(ctx, a.call("inspect", backup, dir).Out).Should(gbytes.Say(`has 2 write requests that \S+backup.db lacks`))
		}

		By("replaying a minority, and the WAL alone")
		Expect(a.replay(ctx, 0, backup, a.dataDir).Complete).To(BeFalse())
		Expect(a.replay(ctx, 0, a.dataDir, cluster[2].dataDir).Revision).To(BeEquivalentTo(4))

		By("replaying a majority, and restoring the result")
		var result replay.Result
		a.expectNoChange(func() { result = a.replay(ctx, 0, backup, a.dataDir, archive) })
		Expect(result.Complete).To(BeTrue(), result.Doubt)
		line := a.restored(ctx, result.File).line()
		cluster[1].restored(ctx, line...)
		cluster[:2].start()
		cluster[:2].expectKeys(ctx, "after", "before", "last")

		By("refusing the WAL from the other side of that restore")
		a.replay(ctx, 1, backup, a.dataDir)
	})

	It("prints a command that recovers an intact database whose WAL is corrupt", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		cluster.stop(ctx)
		file := filepath.Join(a.dataDir, "member/wal/0000000000000000-0000000000000000.wal")
		Expect(os.Truncate(file, int64(bytes.Index(must(os.ReadFile(file)), []byte("after"))))).To(Succeed())
		dir := filepath.Dir(a.dataDir)
		Expect(os.Rename(a.dataDir, filepath.Join(dir, "old data"))).To(Succeed())
		run := func(line string) (result replay.Result, code int) {
			command := exec.CommandContext(ctx, "sh", "-c", line+" -w json")
			command.Dir = dir
			command.Env = []string{"HOME=" + a.home}
			output, _ := command.Output() // the exit code is checked
			Expect(json.Unmarshal(output, &result)).To(Succeed())
			return result, command.ProcessState.ExitCode()
		}

		// The directory has an etcd, but no etcdutl.
		bare := filepath.Join(GinkgoT().TempDir(), "etcd")
		Expect(os.Symlink(a.etcd, bare)).To(Succeed())
		failed, code := run(shell.Join(suite.program, "replay", backup, "old data", "--etcd", bare, "--save", "out.db"))
		Expect(code).To(Equal(1))
		Expect(failed.Remedies).To(HaveLen(1))
		saved, code := run(failed.Remedies[0].Command)
		Expect(code).To(Equal(0))
		Expect(saved.Revision).To(BeEquivalentTo(3))
	})

	It("leaves nothing that clean cannot find if it is killed", func(ctx SpecContext) {
		u := processUser()
		pipe := tempPath("archive") // the replay waits for the rest of this archive, of which it has stored a part
		Expect(unix.Mkfifo(pipe, 0o600)).To(Succeed())
		writer := must(os.OpenFile(pipe, os.O_RDWR, 0))
		DeferCleanup(writer.Close)
		must(writer.WriteString("secret"))
		dir := GinkgoT().TempDir()
		p := u.call("replay", pipe, "--save", filepath.Join(dir, "out.db"))
		Eventually(ctx, func() ([]string, error) { return fs.Glob(os.DirFS(dir), "*/*") }).ShouldNot(BeEmpty())
		Eventually(ctx, p.Kill()).Should(gexec.Exit())
		u.call("clean").expectExit(ctx, 0)
		Expect(os.ReadDir(dir)).To(BeEmpty())
	})

	It("gives the state at any revision, with transactions, leases, compactions and authentication", Label("nightly"), func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		a := cluster[0]
		client := a.client(ctx)
		random := rand.New(rand.NewPCG(runSeed(), 0))
		states := recordRandomWrites(ctx, client, random)
		must(client.UserAdd(ctx, "root", "secret"))
		must(client.UserGrantRole(ctx, "root", "root"))
		must(client.AuthEnable(ctx))

		listing := a.call("replay", backup, a.dataDir, "--list")
		listing.expectExit(ctx, 0)
		Expect(string(listing.Out.Contents())).To(And(ContainSubstring("/k/"), Not(ContainSubstring("value-"))))

		copied := newOwnCluster(ctx, "http", "a")[0]
		for range 4 {
			want := states[random.IntN(len(states)-1)]
			result := a.replay(ctx, 0, backup, a.dataDir, "--before-revision", fmt.Sprint(want.Header.Revision+1))
			copied.wipe()
			Expect(exec.Command(filepath.Join(filepath.Dir(a.etcd), "etcdutl"), "snapshot", "restore", result.File, "--data-dir", copied.dataDir,
				"--name", "a", "--initial-cluster", "a="+copied.peerURL, "--initial-advertise-peer-urls", copied.peerURL).Run()).To(Succeed())
			copied.start()
			got := must(copied.client(ctx).Get(ctx, "", clientv3.WithPrefix()))
			Expect(got.Header.Revision).To(Equal(want.Header.Revision))
			Expect(must(json.Marshal(got.Kvs))).To(MatchJSON(must(json.Marshal(want.Kvs))))
		}
	})
})

// recordRandomWrites makes random requests, and returns all keys as of each new revision.
func recordRandomWrites(ctx context.Context, client *clientv3.Client, random *rand.Rand) (states []*clientv3.GetResponse) {
	GinkgoHelper()
	lease := must(client.Grant(ctx, 3600)).ID
	for i := 0; len(states) < 100; i++ {
		key := fmt.Sprint("/k/", random.IntN(20))
		value := fmt.Sprint("value-", i)
		switch random.IntN(12) {
		case 0:
			must(client.Delete(ctx, key, clientv3.WithPrefix()))
		case 1:
			must(client.Revoke(ctx, lease))
			lease = must(client.Grant(ctx, 3600)).ID
		case 2, 3:
			must(client.Put(ctx, key, value, clientv3.WithLease(lease)))
		case 4, 5, 6:
			must(client.Txn(ctx).If(clientv3.Compare(clientv3.Version(key), ">", 1)).
				Then(clientv3.OpDelete(key), clientv3.OpPut(key+"x", value)).Commit())
		default:
			must(client.Put(ctx, key, value))
		}
		state := must(client.Get(ctx, "", clientv3.WithPrefix()))
		if len(states) > 0 && state.Header.Revision == states[len(states)-1].Header.Revision {
			continue
		}
		if states = append(states, state); len(states)%25 == 0 {
			must(client.Compact(ctx, state.Header.Revision, clientv3.WithCompactPhysical()))
		}
	}
	return states
}

// replay runs `etcd-drill replay --save`, and checks that there is a file exactly if the expected exit code is 0.
func (n *ownNode) replay(ctx context.Context, code int, args ...string) (result replay.Result) {
	GinkgoHelper()
	file := tempPath("recovered.db")
	p := n.call(append([]string{"replay", "--save", file, "-w", "json"}, args...)...)
	p.expectExit(ctx, code)
	Expect(json.Unmarshal(p.Out.Contents(), &result)).To(Succeed())
	_, err := os.Stat(file)
	Expect(err == nil).To(Equal(code == 0))
	return result
}

var _ = Describe("docs/cluster-down.md after a replay", func() {
	It("does not write Kubernetes objects to etcd", func(ctx SpecContext) {
		u := processUser()
		u.put("etcd-keys.txt", []byte("\"Key\" : \"/registry/pods/shop/web\"\n\"Value\" : \"k8s\"\n\"Lease\" : 0\n"))
		sh := u.shell("ETCDCTL_ENDPOINTS=unix://"+tempPath("absent"), "ETCDCTL_DIAL_TIMEOUT=1s")
		Expect(sh.run(ctx, clusterDownSteps("A prefix", 2)[1])).To(HavePrefix("refused "))
	})
})

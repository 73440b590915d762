//go:build e2e

package e2e

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// dataDirFlag matches the --data-dir flag and its value in a shell command.
var dataDirFlag = regexp.MustCompile(`--data-dir \S+`)

var _ = Describe("the generated restore commands", func() {
	DescribeTable(
		"restore the same database that check verified",
		func(ctx SpecContext, commandsOf func(u user, checked *invocation) string) {
			u := processUser()
			etcd := installEmbeddedEtcd()
			u.put("backup.db", must(os.ReadFile(kubernetesBackup)))
			checked := u.run("check", "backup.db", "--bump-revision", "1000000000", "--etcd", etcd)
			checked.expectExit(ctx, 0)
			member := document(must(os.ReadFile(filepath.Join(checked.out, "evidence.json"))))["newCluster"].([]any)[0].(map[string]any)

			commands := commandsOf(u, checked)
			shell := u
			shell.program = "sh"
			shell.env = []string{"PATH=" + etcd + ":" + os.Getenv("PATH")}
			shell.call("-e", "-c", commands).expectExit(ctx, 0)

			client := startOn(ctx, filepath.Join(etcd, "etcd"), filepath.Join(u.home, "restored"))
			hash := must(client.HashKV(ctx, client.Endpoints()[0], int64(member["readAt"].(float64))))
			Expect(hash.Hash).To(BeEquivalentTo(member["hashKV"]))
		},
		Entry("plan.txt", Label("nightly"), func(_ user, checked *invocation) string {
			return dataDirFlag.ReplaceAllString(string(must(os.ReadFile(filepath.Join(checked.out, "plan.txt")))), "--data-dir restored")
		}),
		Entry("runbook", Label("command:runbook"), func(u user, _ *invocation) string {
			skipUnlessLinux() // the script is for etcd's hosts, and uses flock
			peer := "http://" + must(loopback.FreeAddress(context.Background()))
			p := u.call("runbook", "backup.db", "--for", "plain", "--member", "a="+peer, "--data-dir", "restored/",
				"--bump-revision", "1000000000")
			Expect(p.Wait(specTimeout)).To(gexec.Exit(0))
			return string(p.Out.Contents())
		}),
	)

	DescribeTable("recover a TLS cluster in its existing data directories", Label("nightly"), func(ctx SpecContext, members, argument string) {
		if argument != "" && exec.CommandContext(ctx, "unshare", "--mount", "true").Run() != nil {
			needs.Missing(GinkgoT(), "the permission to mount a disk")
		}
		u := processUser()
		u.env = []string{"PROGRAM=" + suite.program}
		p := u.run("rehearse", "--members", members, "--tls", "--lose", "all", "--keys", "300",
			"--runbook", strings.TrimSpace(absolute("testdata/typed.sh")+" "+argument))
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("PASSED"))
		p.expectNothingLeft(ctx)
	},
		Entry("three machines", "3", ""),
		Entry("a kubeadm node with a dedicated etcd disk", "1", "kubeadm"),
	)
})

// startOn starts etcd with the given data directory and returns a client.
func startOn(ctx context.Context, etcd, dataDir string) *clientv3.Client {
	GinkgoHelper()
	clientURL := "http://" + must(loopback.FreeAddress(ctx))
	peerURL := "http://" + must(loopback.FreeAddress(ctx))
	session := must(gexec.Start(exec.Command(etcd, "--data-dir", dataDir, "--listen-client-urls", clientURL,
		"--advertise-client-urls", clientURL, "--listen-peer-urls", peerURL), GinkgoWriter, GinkgoWriter))
	DeferCleanup(func() { session.Kill().Wait(specTimeout) })
	Eventually(ctx, func() error {
		connection, err := net.Dial("tcp", strings.TrimPrefix(clientURL, "http://"))
		if err == nil {
			err = connection.Close()
		}
		return err
	}).Should(Succeed())
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{clientURL}}))
	DeferCleanup(client.Close)
	return client
}

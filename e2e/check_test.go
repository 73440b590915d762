//go:build e2e

package e2e

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// kubernetesBackup is a snapshot of the one-member etcd cluster of a real Kubernetes 1.36 API server.
const kubernetesBackup = "../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db"

var _ = Describe("check", func() {
	var u user
	var good []byte
	BeforeEach(func() { u, good = newUser(), must(os.ReadFile(kubernetesBackup)) })

	It("restores a file on three members, answers the three questions, and leaves the file unchanged", func(ctx SpecContext) {
		file := u.put("backup.db", good)
		before := digest(file)
		u.env = []string{envEtcd + "="}                                                // ignore the suite's etcd setting
		p := u.run("check", file, "--members", "3", "--rto", "1h", "--rpo", "876000h") // a hundred years
		p.expectExit(ctx, 0)
		Expect(digest(file)).To(Equal(before))
		p.expectNothingLeft(ctx)
		expectNoCopies(p.out)
		Expect(string(p.Out.Contents())).To(And(
			ContainSubstring("\nPASSED\n"),
			MatchRegexp(`(?m)^Would it come back\? +YES +547 keys on 3 of 3 members`),
			MatchRegexp(`(?m)^How long\? +[0-9.]+s `),
			MatchRegexp(`(?m)^How much is lost\? +[0-9]+ days +since .* \(22 November 2026 10:01:13 UTC\)$`),
			ContainSubstring("\nReport: "+filepath.Join(p.out, "report.html")+"\n"),
		))
		stored := p.report()
		Expect(stored.Runtime.EtcdVersion).To(Or(HavePrefix("3.6."), Equal(release.Default)))
		if stored.Runtime.EtcdVersion == release.Default { // etcd 3.6, which wrote the backup, is not installed
			Expect(string(p.Out.Contents())).To(ContainSubstring("--etcd 3.6"))
		}
	})

	It("restores a compressed, piped backup with TLS, a bump and its original member count", Label("nightly"), func(ctx SpecContext) {
		u.stdin = bytes.NewReader(gzipped(good))
		p := u.run("check", "-", "--tls", "--bump-revision", "1000000000", "-w", "json")
		p.expectExit(ctx, 0)
		Expect(document(p.Out.Contents())).To(HaveKeyWithValue("drills", ConsistOf(
			HaveKeyWithValue("spec", HaveKeyWithValue("members", BeEquivalentTo(1))))))
		Expect(p.report().Verdict.Compared.Keys).To(BeEquivalentTo(547))
		expectNoCopies(p.out)
	})

	It("restores users, leases and an alarm, and prints no value", Label("nightly"), func(ctx SpecContext) {
		const secret = "planted-value"
		cluster := startCluster(ctx, drill.Spec{Members: 1, Auth: true})
		client := cluster.client(ctx)
		lease := must(client.Grant(ctx, 3600))
		must(client.Put(ctx, "/leased", secret, clientv3.WithLease(lease.ID)))
		must(client.Put(ctx, "/registry/secrets/default/a", "k8s:enc:"+secret))
		status := must(client.Status(ctx, client.Endpoints()[0]))
		must(pb.NewMaintenanceClient(client.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
			Action: pb.AlarmRequest_ACTIVATE, MemberID: status.Header.MemberId, Alarm: pb.AlarmType_NOSPACE,
		}))
		summary := u.put("summary.md", nil)
		u.env = []string{"GITHUB_ACTIONS=true", "GITHUB_STEP_SUMMARY=" + summary}
		snapshot := cluster.snapshot(ctx)
		p := u.run("check", snapshot, "--members", "3")
		p.expectExit(ctx, 0)
		const disarm = "etcdctl --cacert CA --cert CERT --key KEY --user root alarm disarm"
		Expect(string(p.Out.Contents())).To(MatchRegexp(`Would it come back\? +YES +after 1 extra step: ` + disarm))
		Expect(string(must(os.ReadFile(filepath.Join(p.out, "plan.txt"))))).To(ContainSubstring("\n" + disarm))
		Expect(string(must(os.ReadFile(filepath.Join(p.out, "report.html"))))).To(ContainSubstring(disarm))
		Expect(p.report().Backup.ExtraSteps).To(ContainElement(HaveField("Run", disarm)))
		Expect(p.report().Backup.ExtraSteps).To(needRootLogin())
		Expect(p.report().Verdict.Compared.Leases).To(BeEquivalentTo(1))
		runbook := u.call("runbook", snapshot)
		runbook.expectExit(ctx, 0)
		Expect(string(runbook.Out.Contents())).To(ContainSubstring("\n" + disarm + "\n"))
		p.expectNoLeak(secret)
		Expect(string(must(os.ReadFile(summary)))).To(And(ContainSubstring("etcd-drill"), Not(ContainSubstring(secret))))
	})

	It("restores a data directory", Label("nightly"), func(ctx SpecContext) {
		u = processUser() // its data directories are on the local file system
		first := u.run("check", u.put("backup.db", good), "--keep", "all")
		first.expectExit(ctx, 0)
		database := databaseIn(first.out)
		before := digest(database)
		p := u.run("check", strings.TrimSuffix(database, "/member/snap/db"))
		p.expectExit(ctx, 0)
		Expect(digest(database)).To(Equal(before))
		Expect(p.report().Backup.Form).To(Equal("directory"))
	})

	It("rejects an empty database, and the database of a running member", func(ctx SpecContext) {
		cluster := startCluster(ctx, drill.Spec{Members: 1})
		u.run("check", cluster.endpoints(ctx)[0]).expectRejected(ctx, 2, "no keys to compare")
		runbook := u.call("runbook", cluster.snapshot(ctx))
		runbook.expectExit(ctx, 2)
		Expect(string(runbook.Err.Contents())).To(ContainSubstring("no keys"))
		cluster.put(ctx, map[string]string{"/a": "1"})
		u.run("check", databaseIn(cluster.drill.Folder())).expectRejected(ctx, 2, recovery.ErrInUse.Error())
	})

	DescribeTable(
		"rejects an invalid backup, prints the reason once, and leaves nothing",
		func(ctx SpecContext, code int, reason string, corrupt func() []byte) {
			file := u.put("backup", corrupt())
			before := digest(file)
			p := u.run("check", file, "--max-unpacked", "1M")
			p.expectRejected(ctx, code, reason)
			Expect(digest(file)).To(Equal(before))
			Expect(filepath.Join(p.out, "members")).NotTo(BeADirectory(), "a member was started")
		},
		Entry("one bit of a value is flipped", 1, recovery.ErrBadHash.Error(), func() []byte {
			good[bytes.Index(good, []byte("kube-system"))] ^= 1
			return good
		}),
		Entry("half of it is missing", 1, recovery.ErrTruncated.Error(), func() []byte { return good[:len(good)/2] }),
		Entry("it exceeds the extraction limit", 2, "--max-unpacked", func() []byte {
			return gzipped(make([]byte, 8<<20))
		}),
		Entry("it is encrypted", 2, "age -d -i KEY ", func() []byte {
			return append([]byte("age-encryption.org/v1\n"), good...)
		}),
		Entry("it is a text file", 2, recovery.ErrNotBackup.Error()+".*text/plain", func() []byte {
			return []byte("root:x:0:0:root:/root:/bin/sh\n")
		}),
		Entry("its line endings were converted", 1, recovery.ErrMisaligned.Error(), func() []byte {
			return bytes.ReplaceAll(good, []byte("\n"), []byte("\r\n"))
		}),
	)

	It("gives no verdict on a backup that was truncated in a pipe", func(ctx SpecContext) {
		u.stdin = bytes.NewReader(good[:100_000])
		u.run("check", "-").expectRejected(ctx, 2, recovery.ErrEndedEarly.Error()+`\s+file: standard input`)
	})
})

// expectRejected checks the exit code, that the output has exactly one match for the reason (a regular expression), that nothing is left
// behind, and that the report command prints the same result.
func (p *invocation) expectRejected(ctx context.Context, code int, reason string) {
	GinkgoHelper()
	p.expectExit(ctx, code)
	stdout := string(p.Out.Contents())
	Expect(regexp.MustCompile(reason).FindAllString(stdout, -1)).To(HaveLen(1), "matches for %q in %s", reason, stdout)
	Expect(stdout).To(ContainSubstring(map[int]string{1: "\nFAILED\n", 2: "\nNO VERDICT\n"}[code]))
	Expect(string(p.Err.Contents())).NotTo(ContainSubstring("goroutine "))
	p.expectNothingLeft(ctx)
	expectNoCopies(p.out)
	again := p.user.call("report", p.out)
	again.expectExit(ctx, code)
	Expect(string(again.Out.Contents())).To(Equal(stdout))
}

// needRootLogin matches extra steps that ask for the root user's credentials.
func needRootLogin() OmegaMatcher {
	return ContainElement(HaveField("Have", ContainSubstring("root")))
}

// databaseIn returns the path of an etcd database below the directory.
func databaseIn(dir string) (path string) {
	GinkgoHelper()
	everyFile(dir, func(name string, _ fs.FileInfo) {
		if strings.HasSuffix(name, "/member/snap/db") {
			path = name
		}
	})
	Expect(path).NotTo(BeEmpty(), fmt.Sprintf("no database in %s", dir))
	return path
}

func gzipped(data []byte) []byte {
	GinkgoHelper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	must(w.Write(data))
	Expect(w.Close()).To(Succeed())
	return out.Bytes()
}

func zipped(name string, data []byte) []byte {
	GinkgoHelper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	must(must(w.Create(name)).Write(data))
	Expect(w.Close()).To(Succeed())
	return out.Bytes()
}

func tarred(name string, data []byte) []byte {
	GinkgoHelper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	Expect(w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(data)), Typeflag: tar.TypeReg})).To(Succeed())
	must(w.Write(data))
	Expect(w.Close()).To(Succeed())
	return out.Bytes()
}

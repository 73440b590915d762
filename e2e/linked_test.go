package e2e

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"

	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// standalone is a one-member cluster that a spec starts without the harness.
type standalone struct{ name, client, peer string }

func newStandalone(ctx context.Context, name string) standalone {
	GinkgoHelper()
	return standalone{name, "http://" + must(loopback.FreeAddress(ctx)), "http://" + must(loopback.FreeAddress(ctx))}
}

// identityFlags returns the flags that etcd and etcdutl snapshot restore have in common.
func (a standalone) identityFlags() []string {
	return []string{
		"--name", a.name, "--initial-cluster", a.name + "=" + a.peer, "--initial-cluster-token", a.name, "--initial-advertise-peer-urls", a.peer,
	}
}

// start starts the member and waits until it serves. The returned function stops it.
func (a standalone) start(ctx context.Context, binDir, dir string, more ...string) (stop func()) {
	GinkgoHelper()
	flags := append([]string{
		"--data-dir", dir, "--listen-client-urls", a.client, "--advertise-client-urls", a.client, "--listen-peer-urls", a.peer,
	}, append(a.identityFlags(), more...)...)
	member := must(gexec.Start(exec.Command(filepath.Join(binDir, "etcd"), flags...), GinkgoWriter, GinkgoWriter))
	DeferCleanup(func() { member.Kill().Wait(specTimeout) })
	Eventually(ctx, func() error { _, err := a.get(ctx, "/health"); return err }).Should(Succeed())
	return func() { member.Interrupt().Wait(specTimeout) }
}

func (a standalone) get(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, a.client+path, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return string(text), err
}

// metrics returns the names and types of the metrics of a new member.
func metrics(ctx context.Context, binDir string) (types []string) {
	GinkgoHelper()
	a := newStandalone(ctx, "m")
	stop := a.start(ctx, binDir, tempPath("data"))
	defer stop()
	Eventually(ctx, func() string { // this metric appears last, shortly after startup
		text := must(a.get(ctx, "/metrics"))
		types = slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return !strings.HasPrefix(line, "# TYPE ") })
		return text
	}).Should(ContainSubstring("# TYPE etcd_cluster_version gauge"))
	return types
}

// helpTexts returns a binary's help text by command. It includes subcommands only for etcdutl, because the embedded etcd and etcdctl call
// the upstream main functions directly.
func helpTexts(ctx context.Context, binDir, name string, command ...string) map[string]string {
	args := append(slices.Clone(command), "--help")
	text, _ := exec.CommandContext(ctx, filepath.Join(binDir, name), args...).CombinedOutput() // etcd --help exits with an error
	texts := map[string]string{strings.Join(command, " "): string(text)}
	for _, listed := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]+)  +\S`).FindAllSubmatch(text, -1) {
		if name == "etcdutl" {
			for command, help := range helpTexts(ctx, binDir, name, append(slices.Clone(command), string(listed[1]))...) {
				texts[command] = help
			}
		}
	}
	return texts
}

var _ = Describe("the embedded etcd", Label("etcd", "full"), func() {
	It("has the same help, errors and metrics as the upstream binaries", func(ctx SpecContext) {
		upstream := tempPath("own")
		embedded := installEmbeddedEtcd()
		for name, module := range map[string]string{"etcd": "server", "etcdctl": "etcdctl", "etcdutl": "etcdutl"} {
			command(ctx, "go", "build", "-o", filepath.Join(upstream, name), "go.etcd.io/etcd/"+module+"/v3")
			want := helpTexts(ctx, upstream, name)
			Expect(want[""]).NotTo(BeEmpty())
			Expect(helpTexts(ctx, embedded, name)).To(Equal(want), name)
		}
		usageError := func(binDir string) string {
			text, err := exec.CommandContext(ctx, filepath.Join(binDir, "etcdutl"), "snapshot", "restore", "--no-such-flag").CombinedOutput()
			Expect(err).To(HaveOccurred())
			return string(text)
		}
		Expect(usageError(embedded)).To(Equal(usageError(upstream)))
		Expect(metrics(ctx, embedded)).To(Equal(metrics(ctx, upstream)))
	})
})

var _ = Describe("a snapshot that was copied to member/snap/db", Label("etcd", "full"), func() {
	It("is distinguished from a restored one, although etcd serves it until the next restart", func(ctx SpecContext) {
		binDir := installEmbeddedEtcd()
		old := newStandalone(ctx, "old")
		backupDir := tempPath("snapshots")
		Expect(os.Mkdir(backupDir, 0o700)).To(Succeed())
		backup := filepath.Join(backupDir, "backup.db")
		ctl := filepath.Join(binDir, "etcdctl")
		stop := old.start(ctx, binDir, tempPath("old"))
		command(ctx, ctl, "--endpoints", old.client, "put", "/a", "1")
		command(ctx, ctl, "--endpoints", old.client, "snapshot", "save", backup)
		stop()

		compare := func(a standalone, dir string, code int, wantOutput string) {
			GinkgoHelper()
			a.start(ctx, binDir, dir)
			for range 9 { // each request adds a Raft entry but no revision
				command(ctx, ctl, "--endpoints", a.client, "del", "/nothing")
			}
			p := processUser().run("check", backup, "--restored", a.client)
			p.expectExit(ctx, code)
			Expect(string(p.Out.Contents())).To(ContainSubstring(wantOutput))
		}
		copied := tempPath("copied")
		restored := tempPath("restored")
		Expect(os.MkdirAll(filepath.Join(copied, "member", "snap"), 0o700)).To(Succeed())
		Expect(os.WriteFile(filepath.Join(copied, "member", "snap", "db"), must(os.ReadFile(backup)), 0o600)).To(Succeed())
		compare(newStandalone(ctx, "copied"), copied, 1, "still lists")

		a := newStandalone(ctx, "restored")
		command(ctx, filepath.Join(binDir, "etcdutl"),
			append([]string{"snapshot", "restore", backup, "--data-dir", restored}, a.identityFlags()...)...)
		compare(a, restored, 0, "PASSED")
	})
})

var _ = Describe("a member that was killed before etcd first wrote to its database", Label("etcd", "full"), func() {
	It("is not reported as empty, because its WAL contains the writes", func(ctx SpecContext) {
		binDir := installEmbeddedEtcd()
		a := newStandalone(ctx, "m1")
		dir := tempPath("data")
		killed := tempPath("killed")
		a.start(ctx, binDir, dir, "--backend-batch-interval=1h", "--backend-batch-limit=1000000")
		for _, key := range []string{"a", "b", "c"} {
			command(ctx, filepath.Join(binDir, "etcdctl"), "--endpoints", a.client, "put", key, "1")
		}
		Expect(os.CopyFS(killed, os.DirFS(dir))).To(Succeed())
		for _, command := range []string{"inspect", "runbook", "check"} {
			p := processUser().call(command, killed)
			p.expectExit(ctx, 2)
			output := string(p.Out.Contents()) + string(p.Err.Contents())
			Expect(output).To(MatchRegexp(`would lose 3 writes .*WAL`))
		}
	})
})

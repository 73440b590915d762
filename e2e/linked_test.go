//go:build e2e

package e2e

import (
	"context"
	"errors"
	"io"
	"maps"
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
type standalone struct{ name, clientURL, peerURL string }

func newStandalone(ctx context.Context, name string) standalone {
	GinkgoHelper()
	return standalone{name, "http://" + must(loopback.FreeAddress(ctx)), "http://" + must(loopback.FreeAddress(ctx))}
}

// identityFlags returns the flags that etcd and etcdutl snapshot restore have in common.
func (s standalone) identityFlags() []string {
	return []string{
		"--name", s.name, "--initial-cluster", s.name + "=" + s.peerURL, "--initial-cluster-token", s.name,
		"--initial-advertise-peer-urls", s.peerURL,
	}
}

// start starts the member and waits until it serves. The returned function stops it.
func (s standalone) start(ctx context.Context, binDir, dir string, more ...string) (stop func()) {
	GinkgoHelper()
	flags := append([]string{
		"--data-dir", dir, "--listen-client-urls", s.clientURL, "--advertise-client-urls", s.clientURL, "--listen-peer-urls", s.peerURL,
	}, append(s.identityFlags(), more...)...)
	member := must(gexec.Start(exec.Command(filepath.Join(binDir, "etcd"), flags...), GinkgoWriter, GinkgoWriter))
	DeferCleanup(func() { member.Kill().Wait(specTimeout) })
	Eventually(ctx, func() error { _, err := s.get(ctx, "/health"); return err }).Should(Succeed())
	return func() { member.Interrupt().Wait(specTimeout) }
}

func (s standalone) get(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.clientURL+path, nil)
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
	member := newStandalone(ctx, "m")
	stop := member.start(ctx, binDir, tempPath("data"))
	defer stop()
	Eventually(ctx, func() string { // this metric appears last, shortly after startup
		text := must(member.get(ctx, "/metrics"))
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
	if name != "etcdutl" {
		return texts
	}
	for _, listed := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]+)  +\S`).FindAllSubmatch(text, -1) {
		subcommand := append(slices.Clone(command), string(listed[1]))
		maps.Copy(texts, helpTexts(ctx, binDir, name, subcommand...))
	}
	return texts
}

var _ = Describe("the embedded etcd", Label("nightly"), func() {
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

var _ = Describe("a snapshot that was copied to member/snap/db", func() {
	It("is distinguished from a restored one, although etcd serves it until the next restart", func(ctx SpecContext) {
		binDir := installEmbeddedEtcd()
		old := newStandalone(ctx, "old")
		backupDir := tempPath("snapshots")
		Expect(os.Mkdir(backupDir, 0o700)).To(Succeed())
		backup := filepath.Join(backupDir, "backup.db")
		ctl := filepath.Join(binDir, "etcdctl")
		stop := old.start(ctx, binDir, tempPath("old"))
		command(ctx, ctl, "--endpoints", old.clientURL, "put", "/a", "1")
		command(ctx, ctl, "--endpoints", old.clientURL, "snapshot", "save", backup)
		stop()

		compare := func(member standalone, dir string, code int, wantOutput string) {
			GinkgoHelper()
			member.start(ctx, binDir, dir)
			for range 9 { // each request adds a Raft entry but no revision
				command(ctx, ctl, "--endpoints", member.clientURL, "del", "/nothing")
			}
			p := processUser().run("check", backup, "--restored", member.clientURL)
			p.expectExit(ctx, code)
			Expect(string(p.Out.Contents())).To(ContainSubstring(wantOutput))
		}
		copied := tempPath("copied")
		restored := tempPath("restored")
		Expect(os.MkdirAll(filepath.Join(copied, "member", "snap"), 0o700)).To(Succeed())
		Expect(os.WriteFile(filepath.Join(copied, "member", "snap", "db"), must(os.ReadFile(backup)), 0o600)).To(Succeed())
		compare(newStandalone(ctx, "copied"), copied, 1, "still lists")

		member := newStandalone(ctx, "restored")
		command(ctx, filepath.Join(binDir, "etcdutl"),
			append([]string{"snapshot", "restore", backup, "--data-dir", restored}, member.identityFlags()...)...)
		compare(member, restored, 0, "PASSED")
	})
})

var _ = Describe("a member that was killed before etcd first wrote to its database", func() {
	It("is not reported as empty, because its WAL contains the writes", func(ctx SpecContext) {
		binDir := installEmbeddedEtcd()
		member := newStandalone(ctx, "m1")
		dir := tempPath("data")
		killed := tempPath("killed")
		member.start(ctx, binDir, dir, "--backend-batch-interval=1h", "--backend-batch-limit=1000000")
		for _, key := range []string{"a", "b", "c"} {
			command(ctx, filepath.Join(binDir, "etcdctl"), "--endpoints", member.clientURL, "put", key, "1")
		}
		Expect(os.CopyFS(killed, os.DirFS(dir))).To(Succeed())
		for _, command := range []string{"inspect", "runbook", "check"} {
			p := processUser().call(command, killed)
			p.expectExit(ctx, 2)
			output := string(p.Out.Contents()) + string(p.Err.Contents())
			Expect(output).To(MatchRegexp(`would lose 3 writes .*WAL|only in the WAL.*: 3 write requests`))
		}
	})
})

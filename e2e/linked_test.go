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

// alone is a cluster of one member that a spec starts by hand.
type alone struct{ name, client, peer string }

func newAlone(ctx context.Context, name string) alone {
	GinkgoHelper()
	return alone{name, "http://" + must(loopback.FreeAddress(ctx)), "http://" + must(loopback.FreeAddress(ctx))}
}

// seat returns the flags that etcd and a restore have in common.
func (a alone) seat() []string {
	return []string{
		"--name", a.name, "--initial-cluster", a.name + "=" + a.peer, "--initial-cluster-token", a.name, "--initial-advertise-peer-urls", a.peer,
	}
}

// start starts the member and waits until it serves. The returned function stops it.
func (a alone) start(ctx context.Context, programs, dir string, more ...string) (stop func()) {
	GinkgoHelper()
	flags := append([]string{
		"--data-dir", dir, "--listen-client-urls", a.client, "--advertise-client-urls", a.client, "--listen-peer-urls", a.peer,
	}, append(a.seat(), more...)...)
	member := must(gexec.Start(exec.Command(filepath.Join(programs, "etcd"), flags...), GinkgoWriter, GinkgoWriter))
	DeferCleanup(func() { member.Kill().Wait(limit) })
	Eventually(ctx, func() error { _, err := a.get(ctx, "/health"); return err }).Should(Succeed())
	return func() { member.Interrupt().Wait(limit) }
}

func (a alone) get(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, a.client+path, nil)
	if err != nil {
		return "", err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close() //nolint:errcheck // only read
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = errors.New(answer.Status)
	}
	return string(text), err
}

// metrics returns the names and types of the metrics of a new member.
func metrics(ctx context.Context, programs string) (types []string) {
	GinkgoHelper()
	a := newAlone(ctx, "m")
	stop := a.start(ctx, programs, newFolder("data"))
	defer stop()
	Eventually(ctx, func() string { // the last one comes soon after the start
		text := must(a.get(ctx, "/metrics"))
		types = slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return !strings.HasPrefix(line, "# TYPE ") })
		return text
	}).Should(ContainSubstring("# TYPE etcd_cluster_version gauge"))
	return types
}

// helps returns the help of a program and, for etcdutl, that of all its commands. The others run their own main function.
func helps(ctx context.Context, programs, name string, command ...string) map[string]string {
	args := append(slices.Clone(command), "--help")
	text, _ := exec.CommandContext(ctx, filepath.Join(programs, name), args...).CombinedOutput() // that of etcd ends with an error
	all := map[string]string{strings.Join(command, " "): string(text)}
	for _, listed := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]+)  +\S`).FindAllSubmatch(text, -1) {
		if name == "etcdutl" {
			for command, help := range helps(ctx, programs, name, append(slices.Clone(command), string(listed[1]))...) {
				all[command] = help
			}
		}
	}
	return all
}

var _ = Describe("the etcd inside etcd-drill", Label("etcd", "full"), func() {
	It("has the help, the errors and the metrics of etcd's own programs", func(ctx SpecContext) {
		own, inside := newFolder("own"), linkedFolder()
		for name, module := range map[string]string{"etcd": "server", "etcdctl": "etcdctl", "etcdutl": "etcdutl"} {
			command(ctx, "go", "build", "-o", filepath.Join(own, name), "go.etcd.io/etcd/"+module+"/v3")
			want := helps(ctx, own, name)
			Expect(want[""]).NotTo(BeEmpty())
			Expect(helps(ctx, inside, name)).To(Equal(want), name)
		}
		wrong := func(programs string) string {
			text, err := exec.CommandContext(ctx, filepath.Join(programs, "etcdutl"), "snapshot", "restore", "--no-such-flag").CombinedOutput()
			Expect(err).To(HaveOccurred())
			return string(text)
		}
		Expect(wrong(inside)).To(Equal(wrong(own)))
		Expect(metrics(ctx, inside)).To(Equal(metrics(ctx, own)))
	})
})

var _ = Describe("a snapshot that was copied to member/snap/db", Label("etcd", "full"), func() {
	It("is told from a restored one, although etcd serves it until the next start", func(ctx SpecContext) {
		programs, old, folder := linkedFolder(), newAlone(ctx, "old"), newFolder("snapshots")
		Expect(os.Mkdir(folder, 0o700)).To(Succeed())
		backup, ctl := filepath.Join(folder, "backup.db"), filepath.Join(programs, "etcdctl")
		stop := old.start(ctx, programs, newFolder("old"))
		command(ctx, ctl, "--endpoints", old.client, "put", "/a", "1")
		command(ctx, ctl, "--endpoints", old.client, "snapshot", "save", backup)
		stop()

		compare := func(a alone, dir string, code int, says string) {
			GinkgoHelper()
			a.start(ctx, programs, dir)
			for range 9 { // each takes an entry of the raft log, and no revision
				command(ctx, ctl, "--endpoints", a.client, "del", "/nothing")
			}
			p := onProcesses().run("check", backup, "--restored", a.client)
			p.ends(ctx, code)
			Expect(string(p.Out.Contents())).To(ContainSubstring(says))
		}
		copied, restored := newFolder("copied"), newFolder("restored")
		Expect(os.MkdirAll(filepath.Join(copied, "member", "snap"), 0o700)).To(Succeed())
		Expect(os.WriteFile(filepath.Join(copied, "member", "snap", "db"), must(os.ReadFile(backup)), 0o600)).To(Succeed())
		compare(newAlone(ctx, "copied"), copied, 1, "the database still lists")

		a := newAlone(ctx, "restored")
		command(ctx, filepath.Join(programs, "etcdutl"), append([]string{"snapshot", "restore", backup, "--data-dir", restored}, a.seat()...)...)
		compare(a, restored, 0, "PASSED")
	})
})

var _ = Describe("a member that was killed before etcd first wrote to its database", Label("etcd", "full"), func() {
	It("is not called empty, because its log has the writes", func(ctx SpecContext) {
		programs, a, dir, killed := linkedFolder(), newAlone(ctx, "m1"), newFolder("data"), newFolder("killed")
		a.start(ctx, programs, dir, "--backend-batch-interval=1h", "--backend-batch-limit=1000000")
		for _, key := range []string{"a", "b", "c"} {
			command(ctx, filepath.Join(programs, "etcdctl"), "--endpoints", a.client, "put", key, "1")
		}
		Expect(os.CopyFS(killed, os.DirFS(dir))).To(Succeed())
		for _, command := range []string{"inspect", "runbook", "check"} {
			p := onProcesses().call(command, killed)
			p.ends(ctx, 2)
			said := string(p.Out.Contents()) + string(p.Err.Contents())
			Expect(said).To(ContainSubstring("a restore loses 3 writes that are only in the write-ahead log"))
		}
	})
})

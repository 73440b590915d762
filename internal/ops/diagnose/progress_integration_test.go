//go:build integration

package diagnose

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

func TestVerificationOutlastsTheDeadline(t *testing.T) {
	g := NewWithT(t)
	dir := t.TempDir()
	// Only the verification passes a database that a leader has sent to a worker.
	for _, name := range []string{"member/snap/0000000000000001.snap.db", "member/wal/0000000000000000-0000000000000000.wal"} {
		path := filepath.Join(dir, name)
		g.Expect(os.MkdirAll(filepath.Dir(path), 0o700)).To(Succeed())
		g.Expect(os.WriteFile(path, []byte("content"), 0o600)).To(Succeed())
	}
	deadline := time.Now().Add(3 * time.Second)
	finished := filepath.Join(t.TempDir(), "finished")
	worker := fmt.Sprintf(`while [ "$(date +%%s)" -le %d ]; do :; done; : >"$0"`, deadline.Unix())
	Run(t.Context(), Options{
		Local:     node.Member{DataDir: dir},
		FilesOnly: true,
		Worker:    offline.Worker{Path: "/bin/sh", Args: []string{"-c", worker, finished}},
		Deadline:  deadline,
		Notify:    func(string) {},
	})
	g.Expect(finished).To(BeARegularFile())
}

func TestBlockedWorkerMakesNoProgress(t *testing.T) {
	g := NewWithT(t)
	worker := exec.CommandContext(t.Context(), "cat")
	stdin, err := worker.StdinPipe()
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(worker.Start()).To(Succeed())
	g.Eventually(watchUsage(t.Context()), time.Minute, progressInterval).Should(BeFalse())
	g.Expect(stdin.Close()).To(Succeed())
	g.Expect(worker.Wait()).To(Succeed())
}

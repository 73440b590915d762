package scratch

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
)

func TestCleanRemovesOnlyTheDirectoriesOfKilledCommands(t *testing.T) {
	g := NewWithT(t)
	parent, stateDir := t.TempDir(), t.TempDir()
	running, remove, err := New(Inspect, parent, stateDir)
	g.Expect(err).NotTo(HaveOccurred())
	killed := filepath.Join(parent, ".etcd-drill-replay-killed")
	unrelated := filepath.Join(parent, ".etcd-drill-state")
	g.Expect(os.Symlink(killed, filepath.Join(stateDir, filepath.Base(killed)))).To(Succeed())
	for _, dir := range []string{running, killed, unrelated} {
		g.Expect(os.MkdirAll(filepath.Join(dir, "secrets"), 0o700)).To(Succeed())
	}
	g.Expect(Clean(true, parent)).To(ConsistOf(killed))
	g.Expect(Clean(false, stateDir)).To(ConsistOf(killed))
	g.Expect(remove()).To(Succeed())
	g.Expect(glob.In(parent, "*")).To(ConsistOf(unrelated))
	g.Expect(glob.In(stateDir, "*")).To(BeEmpty())
}

//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// Each archive contains a backup with the key "before", and a data directory that the release restored from it and that has never been
// started. The data that the restore replaced also has the key "after".
var _ = DescribeTable("a node that an earlier release restored is recognized as completed, and can be undone", Label("nightly"),
	func(ctx SpecContext, release, plan string) {
		// restore contacts the fixed loopback ports that the data lists, which may belong to another process on this machine.
		probe := exec.CommandContext(ctx, "unshare", "--map-root-user", "--net", "ip", "link", "set", "lo", "up")
		if out, err := probe.CombinedOutput(); err != nil {
			needs.Missing(GinkgoT(), "a network namespace: "+err.Error()+": "+string(out))
		}
		cluster := newOwnCluster(ctx, "http", "a")
		a := cluster[0]
		archive := "stored/testdata/" + release + "/restored-node.tar.gz"
		Expect(exec.CommandContext(ctx, "tar", "-C", a.home, "-xzf", archive).CombinedOutput()).To(BeEmpty())
		a.dataDir = filepath.Join(a.home, "node")
		isolated := a.put("isolated", []byte(`ip link set lo up && exec `+shell.Quote(a.program)+` "$@"`))
		restore := func(args ...string) *invocation {
			GinkgoHelper()
			u := a.user
			u.program = "unshare"
			p := u.call(append([]string{
				"--map-root-user", "--net", "sh", isolated,
				"restore", "--manifest-dir", a.manifests, "--name", a.name, "--data-dir", a.dataDir, "--yes",
			}, args...)...)
			p.expectExit(ctx, 0)
			return p
		}

		a.expectNoChange(func() {
			Expect(string(restore("node-backup.db", "--plan", plan).Err.Contents())).To(ContainSubstring("already been completed"))
		})
		restore("--undo")
		a.start()
		cluster.expectKeys(ctx, "after", "before")
	},
	Entry("ca862fa3", "ca862fa3", "9c7157dc20e6905c-dd13a17a-e230626e013d-311369098210-b704"),
	Entry("3d4243b6", "3d4243b6", "f45c0d9a2b7eac7a-35d353f0-9b4cf3bfd730-318985269020-60d4"),
	Entry("50afe0b1", "50afe0b1", "aa85c8c77c0182b5-8c27b427-0d580d96040a-322971574228-65bd"),
	Entry("b3a4b54e", "b3a4b54e", "711a1cf342642430-4462f5d9-cf5045fd399f-323319454712-b8cf"),
)

// Each archive contains the backups that a release saved, and the data directory of their member.
var _ = DescribeTable("a backup that an earlier release saved is replayed with the same result",
	func(ctx SpecContext, release string) {
		released := "stored/testdata/" + release + "/"
		u := processUser()
		Expect(exec.CommandContext(ctx, "tar", "-C", u.home, "-xzf", released+"backup-directory.tar.gz").CombinedOutput()).To(BeEmpty())
		want := document(must(os.ReadFile(released + "replay.json")))
		p := u.call("replay", want["base"].(string), "d", "--save", "r.db", "-w", "json")
		p.expectExit(ctx, 0)
		got := document(p.Out.Contents())
		for _, field := range []string{"file", "base", "baseRevision", "revision", "entries", "complete", "inDoubt"} {
			Expect(got).To(HaveKeyWithValue(field, want[field]))
		}
		u.call("inspect", "r.db").expectExit(ctx, 0)
	},
	Entry("2a7829e9", Label("command:replay"), "2a7829e9"),
	Entry("65e0019c", Label("nightly"), "65e0019c"),
	Entry("3d4243b6", Label("nightly"), "3d4243b6"),
)

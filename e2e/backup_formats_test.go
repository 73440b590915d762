//go:build e2e

package e2e

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// checkLine matches a row of the table in docs/backup-formats.md and captures its command.
var checkLine = regexp.MustCompile("(?m)^\\|.*\\| `(.*etcd-drill check .*)` \\|$")

var _ = Describe("docs/backup-formats.md", Label("nightly"), func() {
	It("has a working check command for each backup tool", func(ctx SpecContext) {
		u := processUser()
		good := must(os.ReadFile(kubernetesBackup))
		truncated := good[:len(good)/2]
		database := good[:len(good)-sha256.Size] // member/snap/db lacks the checksum that ends a snapshot
		text := []byte("text\n")
		for name, data := range map[string][]byte{
			"backup.db": good,
			"etc/kubernetes/tmp/kubeadm-backup-etcd-2026-12-17-16-00-00/etcd/member/snap/db": database,
			"var/lib/rancher/k3s/server/db/snapshots/etcd-snapshot-a-1797523200":             good,
			"var/lib/rancher/k3s/server/db/snapshots/etcd-snapshot-a-1797436800":             truncated, // must not be selected
			"var/lib/rancher/rke2/server/db/snapshots/etcd-snapshot-a-1797523200.zip":        zipped("etcd-snapshot-a-1797523200", good),
			"opt/rke/etcd-snapshots/2026-12-17T16:00:00Z_etcd.zip":                           zipped("backup/2026-12-17T16:00:00Z_etcd", good),
			"db.snapshot":    good,
			"talos.snap.age": good, // age is replaced by a stub
			"home/core/assets/backup/snapshot_2026-12-17_160000.db":                 good,
			"home/core/assets/backup/static_kuberesources_2026-12-17_160000.tar.gz": gzipped(tarred("encryption-config", text)),
			"Full-00000000-00012345-1797523200.gz":                                  gzipped(good),
			"snapshots/db-2026-12-17_16-00":                                         good,
			"snapshots/db-2026-12-17_09-30":                                         truncated,
			"bitnami/etcd/data/member/snap/db":                                      database,
			"bitnami/etcd/data/member_id":                                           text,
			"mnt/etcd-volume/member/snap/db":                                        database,
		} {
			Expect(os.MkdirAll(filepath.Join(u.home, filepath.Dir(name)), 0o700)).To(Succeed())
			u.put(name, data)
		}
		Expect(os.Mkdir(filepath.Join(u.home, "bin"), 0o700)).To(Succeed())
		Expect(os.Symlink(u.program, filepath.Join(u.home, "bin/etcd-drill"))).To(Succeed())
		Expect(os.WriteFile(filepath.Join(u.home, "bin/age"), []byte("#!/bin/sh\nexec cat \"$4\"\n"), 0o700)).To(Succeed())
		shell := u
		shell.program = "sh"
		shell.env = append(u.env, "PATH="+filepath.Join(u.home, "bin")+":"+os.Getenv("PATH"))

		lines := checkLine.FindAllStringSubmatch(string(must(os.ReadFile("../docs/backup-formats.md"))), -1)
		Expect(len(lines)).To(BeNumerically(">", 10))
		for _, line := range lines {
			// Unescape the table's pipes, and move absolute paths into the home directory.
			command := strings.NewReplacer(`\|`, "|", " /", " "+u.home+"/").Replace(line[1])
			By(command)
			p := shell.call("-c", command)
			p.expectExit(ctx, 0)
			Expect(string(p.Out.Contents())).To(ContainSubstring("547 keys on 1 of 1 members"))
		}
	})
})

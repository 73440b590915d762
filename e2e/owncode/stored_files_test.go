//go:build e2e

package owncode_test

import (
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
)

func TestEvidenceHasNoValueOrPasswordHash(t *testing.T) {
	t.Parallel()
	const value = "a value that must stay secret"
	spec := smallSpec(t, 1)
	spec.Auth = true
	spec.TLS = true
	etcd := drilltest.Start(failing{t}, spec)
	etcd.UseBackup(save)
	etcd.StartWorkload()
	client := must(clientv3.New(etcd.Config()))
	must(client.Put(t.Context(), "/secret", value))
	backup := etcd.Backup()
	must(client.Put(t.Context(), "/secret", "different"))
	must(client.UserAdd(t.Context(), "later", value))
	must(0, client.Close())
	etcd.UseRestore(restoreAndEdit(emptyBucket("authUsers")))
	etcd.Inject(faults.Wipe(faults.All))

	g := NewWithT(t)
	g.Expect(failureOf(func() { etcd.RestoreWithoutBump(backup) })).To(ContainSubstring(`user "root"`))
	work := filepath.Join(backup.Path, "../..")
	g.Expect(filepath.Glob(filepath.Join(work, "*", "wals"))).To(BeEmpty())
	run := filepath.Dir(work)
	g.Expect(filepath.Join(run, "evidence.json")).To(BeARegularFile())
	g.Expect(filepath.WalkDir(run, func(path string, entry fs.DirEntry, err error) error {
		if path == work {
			return fs.SkipDir
		}
		if err == nil && entry.Type().IsRegular() {
			text := string(must(os.ReadFile(path)))
			for _, secret := range []string{value, "$2a$", base64.StdEncoding.EncodeToString([]byte(value[:27])), "JDJhJD"} {
				g.Expect(text).NotTo(ContainSubstring(secret), path)
			}
		}
		return err
	})).To(Succeed())
}

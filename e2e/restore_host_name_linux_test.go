//go:build e2e

package e2e

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

var _ = Describe("restore with a host name in --initial-cluster", Label("nightly"), func() {
	It("accepts a member that advertises the name's address, as etcd does", func(ctx SpecContext) {
		// etcd does not resolve localhost when it compares URLs, so etcd and restore get their own /etc/hosts with a different name.
		cluster := newOwnCluster(ctx, "http", "a")
		a := cluster[0]
		peer := must(url.Parse(a.peerURL))
		hosts := a.put("hosts", []byte("127.0.0.1 localhost\n"+peer.Hostname()+" a.internal\n"))
		withHosts := func(program string) string {
			path := tempPath(filepath.Base(program))
			script := fmt.Sprintf("#!/bin/sh\nexec unshare --map-root-user --mount sh -c %s %s \"$@\"\n",
				shell.Quote(`mount --bind "$0" /etc/hosts && exec "$@"`), shell.Join(hosts, program))
			Expect(os.WriteFile(path, []byte(script), 0o700)).To(Succeed())
			return path
		}
		if out, err := exec.CommandContext(ctx, withHosts("true")).CombinedOutput(); err != nil {
			needs.Missing(GinkgoT(), "a mount namespace: "+err.Error()+": "+string(out))
		}
		a.etcd, a.program = withHosts(a.etcd), withHosts(a.program)
		byName := "--initial-cluster=a=http://a.internal:" + peer.Port()
		a.flags = []string{byName}
		backup := cluster.startAndSave(ctx)
		a.wipe()

		a.restored(ctx, backup, byName, "--initial-advertise-peer-urls", a.peerURL)
		a.start()
		cluster.expectKeys(ctx, "before")
	})
})

//go:build e2e

package e2e

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
)

var _ = Describe("undo of a systemd unit", Label("nightly"), func() {
	It("does not take an active unit for an etcd that has loaded its data", func(ctx SpecContext) {
		cluster, backup := startOwnCluster(ctx, "a")
		cluster.stop(ctx)
		a := newUnit(cluster[0])
		a.exits(ctx, 0, backup)

		// Like an etcd with a large database, this one has opened its port, and fails only later.
		loading := filepath.Join(a.home, "loading")
		Expect(os.WriteFile(loading, []byte("#!/bin/sh\nexec tail -f /dev/null\n"), 0o700)).To(Succeed())
		a.put("systemd/binary", []byte(loading))
		port := must(net.Listen("tcp", strings.TrimPrefix(a.peerURL, "http://")))
		DeferCleanup(port.Close)
		go func() {
			defer GinkgoRecover()
			hasFailed := false
			for conn, err := port.Accept(); err == nil; conn, err = port.Accept() {
				if a.isRunning() && !hasFailed {
					hasFailed = true
					a.signal(syscall.SIGKILL)
				}
				Expect(conn.Close()).To(Succeed())
			}
		}()
		p := a.exits(ctx, 2, "--undo", "--unit", "etcd")
		Expect(string(p.Err.Contents())).To(ContainSubstring(node.ErrUnitFailed.Error()))
	})
})

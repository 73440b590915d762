//go:build e2e && nightly

package owncode_test

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
)

func TestClusterOfOneMayChooseItsPeerURL(t *testing.T) {
	t.Parallel()
	t.Run("others join", func(t *testing.T) { testOwnPeerURL(t, 2, false, "https") })
	t.Run("alone", func(t *testing.T) { testOwnPeerURL(t, 1, false, "http") })
	t.Run("with TLS and authentication", func(t *testing.T) { testOwnPeerURL(t, 3, true, "http") })
}

func testOwnPeerURL(t *testing.T, members int, isSecure bool, scheme string) {
	listener := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	defer listener.Close() //nolint:errcheck // it has no connections
	var wasContacted atomic.Bool
	go func() {
		if conn, err := listener.Accept(); err == nil {
			wasContacted.Store(true)
			_ = conn.Close()
		}
	}()
	url := scheme + "://" + listener.Addr().String()
	spec := smallSpec(t, members)
	spec.TLS = isSecure
	spec.Auth = isSecure
	etcd := drilltest.Start(t, spec)
	etcd.UseRestore(restoreFirstAs("solo", url))
	etcd.StartWorkload()
	doAll(etcd, "backup: a; kill: all; restore: a")

	g := NewWithT(t)
	g.Expect(etcd).To(And(HaveIntactKeyspace(), HaveFreshClusterID()))
	doAll(etcd, "kill: all; heal: all") // the members read the URL from their files
	g.Expect(etcd.Finish().Verdict.Notes).To(note(url))
	g.Expect(wasContacted.Load()).To(BeFalse())
}

// restoreFirstAs returns a function that restores the first member as a cluster of one, with the given name and peer URL.
func restoreFirstAs(name, url string) func(context.Context, request) error {
	return func(_ context.Context, r request) error {
		if !strings.HasPrefix(r.InitialCluster, r.Name+"=") {
			return nil
		}
		r.Name = name
		r.PeerURL = url
		r.InitialCluster = name + "=" + url
		return restoreFile(r.Backup, r)
	}
}

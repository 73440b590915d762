//go:build e2e

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/etcd-drill/etcd-drill/internal/ops/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// route is a connection from one host to the peer port or the client port of another.
type route struct {
	from, to string
	isPeer   bool
}

// network is a proxy in front of every port of a cluster. It holds back the data on a blocked route, as TCP does when packets are dropped.
type network struct {
	cluster ownCluster
	wg      sync.WaitGroup

	mu        sync.Mutex
	outage    *outage
	isBlocked func(route) bool // nil while the network works
	// hidesPeers is set if only etcd can reach the peer ports.
	hidesPeers atomic.Bool
}

// newNetwork puts a cluster that has not started behind a network.
func newNetwork(ctx context.Context, cluster ownCluster) *network {
	GinkgoHelper()
	n := &network{cluster: cluster}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	DeferCleanup(func() {
		cancel()
		n.wg.Wait()
	})
	for _, member := range cluster {
		for kind, url := range map[string]string{"peer": member.peerURL, "client": member.clientURL} {
			behind := must(loopback.FreeAddress(ctx))
			member.flags = append(member.flags, "--listen-"+kind+"-urls=http://"+behind)
			listener := must(net.Listen("tcp", strings.TrimPrefix(url, "http://")))
			context.AfterFunc(ctx, func() { _ = listener.Close() })
			n.wg.Go(func() {
				for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
					n.wg.Go(func() { n.carry(ctx, conn, route{to: member.name, isPeer: kind == "peer"}, behind) })
				}
			})
		}
	}
	return n
}

// block blocks routes between different hosts until the operator repairs the network.
func (n *network) block(o *outage, isBlocked func(route) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.outage, n.isBlocked = o, isBlocked
	o.repair[diagnose.Partition] = func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.isBlocked = nil
	}
}

// passes reports whether a route is open. A connection that does not come from a member comes from the operator's host.
func (n *network) passes(r route) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isBlocked == nil {
		return true
	}
	if r.from == "" {
		r.from = n.outage.currentHost()
	}
	return r.from == r.to || !n.isBlocked(r)
}

// awaitOpen waits until a route is open, and reports false if ctx is done first.
func (n *network) awaitOpen(ctx context.Context, r route) bool {
	for !n.passes(r) {
		if await.Pause(ctx, 50*time.Millisecond) != nil {
			return false
		}
	}
	return true
}

// carry forwards one connection. All hosts have the same source address, so a member is recognized by a header of its Raft requests.
func (n *network) carry(ctx context.Context, client net.Conn, r route, behind string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = client.Close() })
	request := bufio.NewReader(client)
	if _, err := request.Peek(1); err != nil {
		return
	}
	start, _ := request.Peek(request.Buffered())
	for _, member := range n.cluster {
		if bytes.Contains(start, []byte("X-Peerurls: "+member.peerURL+"\r\n")) {
			r.from = member.name
		}
	}
	isOperator := r.from == "" && bytes.Contains(start, []byte("Connection: close\r\n")) // etcd keeps its connections open
	if isHidden := r.isPeer && isOperator && n.hidesPeers.Load(); isHidden || !n.awaitOpen(ctx, r) {
		return
	}
	server, err := new(net.Dialer).DialContext(ctx, "tcp", behind)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	forward := func(from io.Reader, to io.Writer) {
		defer cancel()
		for buffer := make([]byte, 32<<10); ; {
			size, err := from.Read(buffer)
			if !n.awaitOpen(ctx, r) || err != nil {
				return
			}
			if _, err := to.Write(buffer[:size]); err != nil {
				return
			}
		}
	}
	n.wg.Go(func() { forward(request, server) })
	forward(server, client)
}

// onNetwork returns the fault that blocks routes. isBlocked receives the names of the victims.
func onNetwork(isBlocked func(r route, victims []string) bool) hostFault {
	return func(ctx context.Context, cluster ownCluster) func(*outage, *unitNode) {
		n := newNetwork(ctx, cluster)
		var names []string
		return func(o *outage, h *unitNode) {
			names = append(names, h.name)
			victims := slices.Clone(names)
			n.block(o, func(r route) bool { return isBlocked(r, victims) })
		}
	}
}

// touchesVictim blocks all traffic to and from each victim.
func touchesVictim(r route, victims []string) bool {
	return slices.Contains(victims, r.from) || slices.Contains(victims, r.to)
}

// crossesPartition blocks the peer ports between the victims and the other members.
func crossesPartition(r route, victims []string) bool {
	return r.isPeer && slices.Contains(victims, r.from) != slices.Contains(victims, r.to)
}

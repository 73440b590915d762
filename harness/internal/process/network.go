package process

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

// network puts proxies in front of the members of a run that has requested network faults. In any other run, it does nothing.
//
// A proxy listens on the member's own port, and etcd on a hidden one. The proxy listens only while that process runs. So a stopped member
// refuses connections, its URLs are the same as without a proxy, and a runbook can start its own etcd on them.
type network struct {
	delays     bool                 // whether peer traffic can be delayed
	partitions bool                 // whether members can be partitioned and isolated
	running    func() map[int]*host // returns the hosts by process group, after waiting for the processes that are being started
	lastSender atomic.Int64         // the process that was last identified as a connection's sender

	mu          sync.Mutex
	members     map[string]proxiedPorts // by peer address
	proxies     []*tcpproxy.Proxy
	changed     chan struct{}                   // closed and replaced when a host's rules change
	probes      map[uint64]*probe               // by socket inode
	connections map[*proxiedConnection]struct{} // the open ones, if the network has partitions
	strangers   int                             // number of open peer connections from unidentified processes
}

// proxiedPorts are the ports at which a member is reached, and those on which its etcd listens.
type proxiedPorts struct{ public, hidden memberPorts }

// host is one etcd process on the network. Each start has a new host, so faults end with the process that they were injected into.
type host struct {
	network *network
	address string          // the public peer address, which identifies the member across restarts
	peer    *tcpproxy.Proxy // in front of the peer port
	client  *tcpproxy.Proxy // in front of the client port; nil unless the network has partitions
	poller  poller          // of the process
	rules                   // guarded by network.mu
}

func newNetwork(run *harness.Run, running func() map[int]*host) *network {
	return &network{
		delays:      run.SlowNetwork(),
		partitions:  run.Partitions() && checkPartitions() == nil,
		running:     running,
		members:     map[string]proxiedPorts{},
		changed:     make(chan struct{}),
		connections: map[*proxiedConnection]struct{}{},
		probes:      map[uint64]*probe{},
	}
}

// addMember reserves hidden ports for a member, if it needs proxies. They have the same address, so that its certificate stays valid.
func (w *network) addMember(public memberPorts) error {
	if !w.delays && !w.partitions {
		return nil
	}
	hidden, err := reservePortsOn(public.peer.Addr())
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.members[public.peer.String()] = proxiedPorts{public: public, hidden: hidden}
	return nil
}

// connect starts the proxies for an etcd with the given flags, and returns the flags that make it listen behind them. If that etcd needs
// no proxy, the host is nil and the flags are unchanged.
func (w *network) connect(ctx context.Context, args []string) (*host, []string, error) {
	h := &host{network: w, address: peerAddress(args)}
	w.mu.Lock()
	ports, proxied := w.members[h.address]
	w.mu.Unlock()
	if !proxied {
		return nil, args, nil
	}
	filter := tcpproxy.PassAll
	if w.partitions {
		filter = h.filterPeers
	}
	var err error
	if h.peer, err = w.startProxy(ctx, ports.public.peer, ports.hidden.peer, filter); err != nil {
		return nil, nil, portInUse(peerFlag, err)
	}
	args = replaceAddress(args, peerFlag, ports.public.peer, ports.hidden.peer)
	if !w.partitions {
		return h, args, nil
	}
	if h.client, err = w.startProxy(ctx, ports.public.client, ports.hidden.client, h.filterClients); err != nil {
		h.disconnect()
		return nil, nil, portInUse(clientFlag, err)
	}
	return h, replaceAddress(args, clientFlag, ports.public.client, ports.hidden.client), nil
}

func (w *network) startProxy(ctx context.Context, public, hidden netip.AddrPort, filter tcpproxy.Filter) (*tcpproxy.Proxy, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", public.String())
	if err != nil {
		return nil, err
	}
	proxy := tcpproxy.StartFiltered(listener, hidden.String(), filter)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.proxies = append(w.proxies, proxy)
	return proxy, nil
}

// peerAddress returns the host and port of the peer listen URL in etcd's flags.
func peerAddress(args []string) string {
	_, address, _ := strings.Cut(harness.ListenURLs(args).Peer, "://")
	return address
}

// replaceAddress returns a copy of etcd's flags in which the URLs of the named flag have a different address.
func replaceAddress(args []string, flag string, old, replacement netip.AddrPort) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		if strings.HasPrefix(arg, "--"+flag+"=") {
			args[i] = strings.ReplaceAll(arg, "://"+old.String(), "://"+replacement.String())
		}
	}
	return args
}

// close closes all proxies and releases the hidden ports.
func (w *network) close() (err error) {
	w.mu.Lock()
	proxies := w.proxies
	for _, ports := range w.members {
		err = errors.Join(err, ports.hidden.release())
	}
	clear(w.members)
	w.mu.Unlock()
	for _, proxy := range proxies { // without the lock, because Close waits for connections that need it
		err = errors.Join(err, proxy.Close())
	}
	return err
}

// follow disconnects the host when its process exits. The returned process exits only after that, so that its ports are free by then.
func (h *host) follow(proc *subprocess.Process) *subprocess.Process {
	followed := &subprocess.Process{PID: proc.PID, Exited: make(chan struct{})}
	go func() {
		<-proc.Exited
		h.disconnect()
		followed.State = proc.State
		followed.ExitTime = proc.ExitTime
		close(followed.Exited)
	}()
	return followed
}

// disconnect frees the member's public ports, and resets the connections that the host's rules have blocked.
func (h *host) disconnect() {
	h.peer.StopListening()
	if h.client != nil {
		h.client.StopListening()
	}
	h.update(func(r *rules) { r.exited = true })
}

// runningHost returns the host and the ID of the node's running process.
func (n *node) runningHost() (h *host, pid int, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	proc, err := n.runningProcess()
	if err != nil {
		return nil, 0, err
	}
	if n.host == nil {
		return nil, 0, harness.Unsupported("network faults require the member to listen on the URLs that it was assigned")
	}
	return n.host, proc.PID, nil
}

// runningHosts returns the hosts of the running nodes by process group.
func (s *site) runningHosts() map[int]*host {
	hosts := map[int]*host{}
	for _, n := range s.Nodes() {
		if h, pid, err := n.runningHost(); err == nil {
			hosts[pid] = h
		}
	}
	return hosts
}

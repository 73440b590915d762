package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

// testNetwork is a network whose server is the test itself, and whose other members are shell scripts.
type testNetwork struct {
	*network
	t        *testing.T
	server   *host
	listener net.Listener // on the server's hidden peer port

	hostsMu sync.Mutex
	hosts   map[int]*host
}

func newTestNetwork(t *testing.T) *testNetwork {
	t.Helper()
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: t.TempDir() + "/work", Partitions: true})
	check(t, err)
	w := &testNetwork{t: t, hosts: map[int]*host{}}
	w.network = newNetwork(run, func() map[int]*host {
		w.hostsMu.Lock()
		defer w.hostsMu.Unlock()
		return maps.Clone(w.hosts)
	})
	t.Cleanup(func() { check(t, errors.Join(w.close(), run.Close(false))) })
	var hidden string
	w.server, hidden = w.newHost()
	w.listener, err = net.Listen("tcp", hidden)
	check(t, err)
	t.Cleanup(func() { check(t, w.listener.Close()) })
	return w
}

// newHost returns a host and the address of its hidden peer port.
func (w *testNetwork) newHost() (*host, string) {
	ports := mustReserve(w.t)
	check(w.t, w.addMember(ports))
	h, args, err := w.connect(w.t.Context(), []string{"--listen-peer-urls=http://" + ports.peer.String()})
	check(w.t, err)
	return h, peerAddress(args)
}

// script is a process whose children copy its input to the server, and the server's data to its output. It exits when the connection ends.
type script struct {
	*subprocess.Process
	in  io.Writer
	out io.Reader
}

// startScript starts a script as the process of h, or as a stranger if h is nil.
func (w *testNetwork) startScript(h *host) script {
	address := strings.Replace(w.server.address, ":", "/", 1)
	cmd := exec.Command("bash", "-c", fmt.Sprintf("(exec 3<>/dev/tcp/%s; cat <&0 >&3 & cat <&3); exit", address))
	subprocess.SetProcessGroup(cmd)
	in, err := cmd.StdinPipe()
	check(w.t, err)
	out, err := cmd.StdoutPipe()
	check(w.t, err)
	w.hostsMu.Lock()
	defer w.hostsMu.Unlock()
	check(w.t, cmd.Start())
	s := script{Process: subprocess.Track(cmd), in: in, out: out}
	if h != nil {
		w.hosts[s.PID] = h
		s.Process = h.follow(s.Process)
	}
	w.t.Cleanup(s.kill)
	return s
}

func (s script) kill() {
	if s.Running() {
		_ = subprocess.SignalGroup(s.PID, syscall.SIGKILL)
	}
	<-s.Exited
}

func (w *testNetwork) accept() net.Conn {
	conn, err := w.listener.Accept()
	check(w.t, err)
	w.t.Cleanup(func() { check(w.t, conn.Close()) })
	return conn
}

// awaitDropped waits until the host's rules have blocked a transmission.
func (w *testNetwork) awaitDropped(h *host) {
	w.t.Helper()
	check(w.t, await.Until(w.t.Context(), await.Condition{Name: "a blocked transmission", Timeout: time.Minute}, func(context.Context) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if h.dropped == 0 {
			return errors.New("nothing was blocked")
		}
		return nil
	}))
}

func send(t *testing.T, to io.Writer, text string) {
	t.Helper()
	_, err := io.WriteString(to, text)
	check(t, err)
}

func expect(t *testing.T, from io.Reader, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(from, got); err != nil || string(got) != want {
		t.Fatalf("got %q, %v, want %q", got, err, want)
	}
}

func TestCutBlocksOneDirectionUntilItIsHealed(t *testing.T) {
	w := newTestNetwork(t)
	member, _ := w.newHost()
	client := w.startScript(member)
	conn := w.accept()

	w.server.update(func(r *rules) { r.from = []string{member.address} })
	send(t, client.in, "request")
	w.awaitDropped(w.server)
	send(t, conn, "response")
	expect(t, client.out, "response")

	w.server.update(func(r *rules) { r.from = nil })
	expect(t, conn, "request")
}

func TestBlockedDataIsLostWithItsSender(t *testing.T) {
	w := newTestNetwork(t)
	member, _ := w.newHost()
	client := w.startScript(member)
	conn := w.accept()

	member.update(func(r *rules) { r.to = []string{w.server.address} })
	send(t, client.in, "request")
	w.awaitDropped(member)
	client.kill()
	if got, _ := io.ReadAll(conn); len(got) > 0 {
		t.Errorf("%q crossed the cut after its sender had exited", got)
	}
}

func TestBlockedHandshakeTimesOut(t *testing.T) {
	w := newTestNetwork(t)
	member, _ := w.newHost()
	w.server.update(func(r *rules) { r.to = []string{member.address} })
	client := w.startScript(member)
	w.awaitDropped(w.server)
	select {
	case <-client.Exited:
	case <-time.After(time.Minute):
		t.Error("the connection is still waiting")
	}
}

func TestStrangerIsBlockedByEveryCut(t *testing.T) {
	w := newTestNetwork(t)
	member, _ := w.newHost()
	w.startScript(member)
	w.accept()
	check(t, w.requireKnownSenders())

	member.update(func(r *rules) { r.to = []string{w.server.address} })
	stranger := w.startScript(nil)
	send(t, stranger.in, "request")
	w.awaitDropped(member)
	if err := w.requireKnownSenders(); !errors.Is(err, errStranger) {
		t.Errorf("got %v, want %v", err, errStranger)
	}

	own, err := net.Dial("tcp", w.server.address) // as the harness's own peer requests do
	check(t, err)
	send(t, own, "harness")
	expect(t, w.accept(), "harness")
	check(t, own.Close())

	member.update(func(r *rules) { r.to = nil })
	expect(t, w.accept(), "request")
}

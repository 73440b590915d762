//go:build integration

package drilltest_test

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// outcome is what a client sees when it sends a request.
type outcome string

const (
	responds    outcome = "a response"
	silent      outcome = "an open but silent connection"
	closed      outcome = "a closed connection"
	refused     outcome = "a refused connection"
	unreachable outcome = "no response to a connection attempt"
)

// deadline returns when to stop waiting for an outcome. Only silence is waited for briefly, which a busy machine cannot disturb.
func (o outcome) deadline() time.Time {
	if o == silent || o == unreachable {
		return time.Now().Add(500 * time.Millisecond)
	}
	return time.Now().Add(time.Minute)
}

// plainClient has one connection to a client URL, and never reconnects.
type plainClient struct {
	address string
	tls     *tls.Config
	open    net.Conn
}

// connect opens the client's connection, and requires a response.
func connect(t *testing.T, etcd *drilltest.Cluster, clientURL string) *plainClient {
	t.Helper()
	c := &plainClient{address: value(url.Parse(clientURL)).Host, tls: etcd.Config().TLS}
	c.open = c.secure(value(net.Dial("tcp", c.address)))
	t.Cleanup(func() { _ = c.open.Close() })
	gomega.NewWithT(t).Expect(request(c.open, responds)).To(gomega.Equal(responds), "at %s", clientURL)
	return c
}

func (c *plainClient) secure(conn net.Conn) net.Conn {
	if c.tls == nil {
		return conn
	}
	config := c.tls.Clone()
	config.ServerName = "127.0.0.1"
	return tls.Client(conn, config)
}

// requestFresh sends a request on a new connection.
func (c *plainClient) requestFresh(want outcome) outcome {
	dialer := net.Dialer{Deadline: responds.deadline()}
	if want == unreachable {
		dialer.Deadline = want.deadline()
	}
	conn, err := dialer.Dial("tcp", c.address)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return refused
	} else if errors.Is(err, syscall.ECONNRESET) {
		return closed
	} else if err != nil {
		return unreachable
	}
	defer conn.Close() //nolint:errcheck // the outcome is known
	return request(c.secure(conn), want)
}

func request(conn net.Conn, want outcome) outcome {
	err := conn.SetDeadline(want.deadline())
	if err == nil {
		_, err = io.WriteString(conn, "GET /none HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n") // needs neither quorum nor the disk
	}
	var response *http.Response
	if err == nil {
		response, err = http.ReadResponse(bufio.NewReader(conn), nil)
	}
	if err == nil {
		err = response.Body.Close()
	}
	switch {
	case err == nil:
		return responds
	case errors.Is(err, os.ErrDeadlineExceeded):
		return silent
	}
	return closed
}

// relayCase is what the clients of m1 see after some steps.
type relayCase struct {
	name        string
	steps       []string
	fault       string // for Spec.Fault
	members     int    // 1 by default
	tls         bool
	fresh, open outcome // on a new connection, and on one from before the steps
	recovery    string  // the step after which m1 must respond again
	needsFUSE   bool
}

func TestAClientSeesTheSameWithAndWithoutTheRelay(t *testing.T) {
	testRelay(t, []relayCase{
		{name: "kill", fresh: refused, open: closed, recovery: "heal: all", tls: true},
		{name: "pause", fresh: silent, open: silent, recovery: "heal: all"},
	})
}

// testRelay runs the cases with local processes, or in containers if ETCD_DRILL_RUNTIME is docker.
func testRelay(t *testing.T, cases []relayCase) {
	inContainers := os.Getenv("ETCD_DRILL_RUNTIME") == "docker"
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { c.run(t, inContainers) })
	}
}

func (c relayCase) run(t *testing.T, inContainers bool) {
	if c.needsFUSE {
		needs.Root(t)
		if _, err := os.Stat("/dev/fuse"); err != nil {
			needs.Missing(t, "FUSE")
		}
	}
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	if inContainers {
		t.Setenv("ETCD_DRILL_RUNTIME", "docker")
	}
	spec.Members = cmp.Or(c.members, 1)
	spec.Fault = cmp.Or(c.fault, spec.Fault)
	spec.TLS = c.tls
	etcd := drilltest.Start(t, spec)
	relayed := connect(t, etcd, etcd.Endpoint("m1"))
	direct := connect(t, etcd, value(etcd.Member("m1").Endpoint(t.Context())).Client)
	if c.steps == nil {
		c.steps = []string{c.name + ": m1"}
	}
	for _, step := range c.steps {
		etcd.Do(step)
	}

	g.Expect(relayed.requestFresh(c.fresh)).To(gomega.Equal(c.fresh), "on a new connection")
	g.Expect(request(relayed.open, c.open)).To(gomega.Equal(c.open), "on an open connection")
	// The runtimes have artifacts of their own, which the relay must not copy.
	directly := c.fresh
	if !inContainers && c.fresh == unreachable { // the proxy that isolates a local process accepts connections
		directly = silent
	}
	if !inContainers || c.open != closed { // a container's address ends with its process
		g.Expect(direct.requestFresh(directly)).To(gomega.Equal(directly), "on a new direct connection")
		g.Expect(request(direct.open, c.open)).To(gomega.Equal(c.open), "on an open direct connection")
	}
	if c.recovery == "" {
		return
	}
	etcd.Do(c.recovery)
	g.Expect(relayed.requestFresh(responds)).To(gomega.Equal(responds), "after the recovery")
	if c.open == silent {
		g.Expect(relayed.open.SetDeadline(responds.deadline())).To(gomega.Succeed())
		g.Expect(relayed.open.Read(make([]byte, 1))).To(gomega.Equal(1), "the request that was waiting")
	}
}

package kubeclient

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/coder/websocket"
)

// podProcess simulates a process in a pod. It echoes its input, and exits with the given status when it receives "end".
func podProcess(status string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/refused" {
			http.Error(w, `{"message": "no such pod"}`, http.StatusNotFound)
			return
		}
		connection, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"v4.channel.k8s.io"}})
		if err != nil {
			return
		}
		defer connection.CloseNow() //nolint:errcheck // the client has disconnected
		connection.SetReadLimit(-1)
		send := func(channel byte, text string) {
			connection.Write(r.Context(), websocket.MessageBinary, append([]byte{channel}, text...)) //nolint:errcheck,gosec // the client checks it
		}
		send(channelStdout, "")
		for {
			_, message, err := connection.Read(r.Context())
			if err != nil {
				return
			}
			if string(message) == "\x00end" {
				send(channelStderr, "last words\n")
				send(channelStatus, status)
				continue
			}
			send(channelStdout, string(message[1:]))
		}
	}
}

func TestExec(t *testing.T) {
	for status, want := range map[string]string{
		`{"status": "Success"}`: "",
		`{"status": "Failure", "message": "command terminated with exit code 1"}`: "exit code 1: last words",
	} {
		server := httptest.NewServer(podProcess(status))
		client, err := NewLocal(server.URL, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		ours, theirs := net.Pipe()
		exited := make(chan error, 1)
		go func() {
			exited <- client.Exec(t.Context(), "/exec", theirs)
			theirs.Close() //nolint:errcheck,gosec // closing a pipe cannot fail
		}()
		long := strings.Repeat("0123456789", 10_000)
		go io.WriteString(ours, long) //nolint:errcheck // the echo is checked below
		echo := make([]byte, len(long))
		if _, err := io.ReadFull(ours, echo); err != nil || string(echo) != long {
			t.Errorf("got %d bytes, %v; want the input echoed", len(echo), err)
		}
		if _, err := io.WriteString(ours, "end"); err != nil {
			t.Error(err)
		}
		if err := <-exited; (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		if err := client.Exec(t.Context(), "/refused", theirs); !IsStatus(err, http.StatusNotFound) {
			t.Errorf("got %v for a missing pod, want status 404", err)
		}
		server.Close()
	}
}

// startExec runs Exec until the test ends, and returns the other end of its stream.
func startExec(t *testing.T, client *Client) net.Conn {
	t.Helper()
	ours, theirs := net.Pipe()
	go func() {
		client.Exec(t.Context(), "/exec", theirs) //nolint:errcheck,gosec // expectEcho fails if it returns early
		theirs.Close()                            //nolint:errcheck,gosec // closing a pipe cannot fail
	}()
	t.Cleanup(func() { check(t, ours.Close()) })
	return ours
}

func expectEcho(t *testing.T, stream net.Conn) {
	t.Helper()
	_, err := io.WriteString(stream, "hello")
	check(t, err)
	echo := make([]byte, len("hello"))
	if _, err := io.ReadFull(stream, echo); err != nil || string(echo) != "hello" {
		t.Errorf("got %q, %v; want the input echoed", echo, err)
	}
}

// authenticatedPod serves podProcess at /exec to clients with credentials, and echoes the credentials at other paths.
func authenticatedPod(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Path != "/exec":
		echoCredentials(w, r)
	case r.Header.Get("Authorization") == "" && len(r.TLS.PeerCertificates) == 0:
		w.WriteHeader(http.StatusUnauthorized)
	default:
		podProcess("")(w, r)
	}
}

func TestExecSurvivesCertificateRenewal(t *testing.T) {
	server := startServer(t, authenticatedPod)
	dir := t.TempDir()
	client := load(t, dir, server.cluster(), plugin(t, dir, "cat credential"))
	write(t, dir, "credential", certificateCredential(t, server, "old", time.Now().Add(-time.Hour)))
	stream := startExec(t, client)
	expectEcho(t, stream)
	write(t, dir, "credential", certificateCredential(t, server, "new", time.Now().Add(time.Hour)))
	expectResponse(t, client, "certificate of new")
	expectEcho(t, stream)
}

func TestExecWithClientCertificateFiles(t *testing.T) {
	server := startServer(t, authenticatedPod)
	pair, err := server.authority.Client("ann")
	check(t, err)
	dir := t.TempDir()
	user := fields{"client-certificate": write(t, dir, "crt", string(pair.Certificate)), "client-key": write(t, dir, "key", string(pair.Key))}
	expectEcho(t, startExec(t, load(t, dir, server.cluster(), user)))
}

func TestProxyURLAppliesToRequestsAndExec(t *testing.T) {
	server := startServer(t, authenticatedPod)
	var tunnels atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		tunnels.Add(1)
		if err := tunnel(t.Context(), w, server.Listener.Addr().String()); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(proxy.Close)
	cluster := server.cluster()
	cluster["proxy-url"] = proxy.URL
	client := load(t, t.TempDir(), cluster, fields{"token": "t"})
	expectResponse(t, client, "Bearer t")
	expectEcho(t, startExec(t, client))
	if tunnels.Load() != 2 {
		t.Errorf("the proxy opened %d tunnels, want 2", tunnels.Load())
	}
}

// tunnel responds to a CONNECT request, and relays the connection to the address in the background.
func tunnel(ctx context.Context, w http.ResponseWriter, address string) error {
	upstream, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	downstream, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	relay := func(to, from net.Conn) {
		io.Copy(to, from) //nolint:errcheck,gosec // the client notices a broken tunnel
		to.Close()        //nolint:errcheck,gosec // the other direction may have closed it
	}
	go relay(upstream, downstream)
	go relay(downstream, upstream)
	_, err = io.WriteString(downstream, "HTTP/1.1 200 OK\r\n\r\n")
	return err
}

func TestExecReportsWhyTheStreamEnded(t *testing.T) {
	server := httptest.NewServer(podProcess(""))
	defer server.Close()
	client, err := NewLocal(server.URL, "", nil)
	check(t, err)
	errBroken := errors.New("the input is broken")
	for readErr, want := range map[error]error{io.EOF: nil, errBroken: errBroken} {
		stream := struct {
			io.Reader
			io.Writer
		}{Reader: iotest.ErrReader(readErr), Writer: io.Discard}
		if err := client.Exec(t.Context(), "/exec", stream); !errors.Is(err, want) {
			t.Errorf("after %v: got %v, want %v", readErr, err, want)
		}
	}
}

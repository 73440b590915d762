package portforward

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubetest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

// echoPod returns a pod of the Service "etcd" that echoes its input. Like a TLS server, it never speaks first. It precedes its first
// response with its UID, which must have one byte.
func echoPod(t *testing.T, name, uid string) kubetest.Pod {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { check(t, listener.Close()) })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close() //nolint:errcheck // the client checks the data
				if _, err := conn.Read(make([]byte, 1)); err == nil {
					_, _ = io.Copy(conn, io.MultiReader(strings.NewReader(uid), conn)) // as above
				}
			}()
		}
	}()
	backends := map[int]string{2379: listener.Addr().String()}
	return kubetest.Pod{Name: name, UID: uid, App: "etcd", Subdomain: "etcd", IP: "10.0.0.1", Backends: backends}
}

// startWith is like start, for a cluster with the Service "etcd" and the given pods.
func startWith(t *testing.T, pods ...kubetest.Pod) (*kubetest.Server, *Forwarder) {
	t.Helper()
	server, f := start(t, "")
	server.PutService(kubetest.Service{Name: "etcd", App: "etcd"})
	for _, p := range pods {
		server.PutPod(p)
	}
	return server, f
}

// connect returns a connection to an echoPod, and the pod's UID.
func connect(t *testing.T, f *Forwarder, address string) (net.Conn, string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	conn, err := f.DialContext(ctx, "tcp", address)
	cancel() // the connection must outlive the context
	check(t, err)
	t.Cleanup(func() { check(t, conn.Close()) })
	check(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	uid := []byte{0}
	_, err = conn.Write(uid)
	check(t, err)
	_, err = io.ReadFull(conn, uid)
	check(t, err)
	return conn, string(uid)
}

func expectReset(t *testing.T, conn net.Conn) {
	t.Helper()
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v from an open connection; want a reset", err)
	}
}

func expectRefusal(t *testing.T, f *Forwarder, address string) {
	t.Helper()
	if _, err := f.DialContext(t.Context(), "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v for %s; want a refusal", err, address)
	}
}

// respond makes the server fail the requests whose URL contains part.
func respond(server *kubetest.Server, part string, code int) {
	server.Override(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.String(), part) {
			return false
		}
		http.Error(w, `{"message": "the server's reason"}`, code)
		return true
	})
}

func TestDataArrivesIntact(t *testing.T) {
	_, f := startWith(t, echoPod(t, "etcd-0", "a"))
	conn, _ := connect(t, f, "etcd-0.etcd:2379")
	sent := make([]byte, 1<<20)
	rand.Read(sent)
	go conn.Write(sent) //nolint:errcheck // the read fails too
	received := make([]byte, len(sent))
	_, err := io.ReadFull(conn, received)
	check(t, err)
	if !bytes.Equal(sent, received) {
		t.Error("the data has changed")
	}
}

func TestServiceSkipsPodsThatRefuseOrHang(t *testing.T) {
	refusing := echoPod(t, "etcd-1", "b")
	refusing.Backends = nil
	server, f := startWith(t, echoPod(t, "etcd-0", "a"), refusing, echoPod(t, "etcd-2", "c"), echoPod(t, "etcd-3", "d"))
	server.Override(func(_ http.ResponseWriter, r *http.Request) bool {
		hangs := strings.Contains(r.URL.Path, "etcd-2")
		if hangs {
			<-r.Context().Done()
		}
		return hangs
	})
	var reached string
	for range 4 {
		_, uid := connect(t, f, "etcd:2379")
		reached += uid
	}
	if strings.Trim(reached, "ad") != "" || !strings.Contains(reached, "a") || !strings.Contains(reached, "d") {
		t.Errorf("reached the pods %q; want both a and d", reached)
	}
	check(t, f.Err())
}

func TestKeepPods(t *testing.T) {
	server, f := startWith(t, echoPod(t, "etcd-0", "a"), echoPod(t, "etcd-1", "b"))
	f.KeepPods()
	conn, first := connect(t, f, "etcd:2379")
	if _, second := connect(t, f, "etcd:2379"); second != first {
		t.Errorf("reached pod %s after pod %s", second, first)
	}
	server.DeletePod(map[string]string{"a": "etcd-0", "b": "etcd-1"}[first])
	expectReset(t, conn)
	if _, third := connect(t, f, "etcd:2379"); third == first {
		t.Error("reached the deleted pod")
	}
}

func TestDeletedPodResetsAndRefusesConnections(t *testing.T) {
	server, f := startWith(t, echoPod(t, "etcd-0", "a"))
	conn, _ := connect(t, f, "etcd-0.etcd:2379")
	server.PutPod(echoPod(t, "etcd-0", "b"))
	expectReset(t, conn)
	conn, uid := connect(t, f, "etcd-0.etcd:2379")
	if uid != "b" {
		t.Errorf("reached pod %s instead of its replacement", uid)
	}
	server.DeletePod("etcd-0")
	expectReset(t, conn)
	for _, address := range []string{"etcd-0.etcd:2379", "etcd:2379", "10.0.0.1:2379"} {
		expectRefusal(t, f, address)
	}
	if got := server.Tunnels(); got != 2 {
		t.Errorf("got %d requests to forward a port; want none for the deleted pod", got)
	}
	check(t, f.Err())
}

func TestDeletedPodEndsAttemptThatHangs(t *testing.T) {
	server, f := startWith(t, echoPod(t, "etcd-0", "a"))
	server.Override(func(_ http.ResponseWriter, r *http.Request) bool {
		hangs := strings.HasSuffix(r.URL.Path, "portforward")
		if hangs {
			server.DeletePod("etcd-0")
			<-r.Context().Done()
		}
		return hangs
	})
	expectRefusal(t, f, "etcd:2379")
}

func TestClientsShareRefusals(t *testing.T) {
	working := echoPod(t, "etcd-0", "a")
	refusing := working
	refusing.Backends = nil
	server, f := startWith(t, refusing)
	begin := time.Now()
	expectRefusal(t, f, "etcd:2379")
	var wg sync.WaitGroup
	for range 100 {
		wg.Go(func() { expectRefusal(t, f, "etcd:2379") })
	}
	wg.Wait()
	if got, limit := server.Tunnels(), 1+int(time.Since(begin)/refusalLifetime); got > limit {
		t.Errorf("got %d requests to forward a port; want at most %d", got, limit)
	}
	server.PutPod(working)
	check(t, await.Until(t.Context(), await.Condition{Name: "a connection", Timeout: time.Minute}, func(ctx context.Context) error {
		_, err := f.DialContext(ctx, "tcp", "etcd:2379")
		return err
	}))
}

func TestUnreachableNodeIsNotTheAPIServersFailure(t *testing.T) {
	server, f := startWith(t, echoPod(t, "etcd-0", "a"))
	respond(server, "portforward", http.StatusInternalServerError)
	expectRefusal(t, f, "etcd:2379")
	check(t, f.Err())
}

func TestAPIServerFailureIsNoRefusal(t *testing.T) {
	for name, fail := range map[string]func(*kubetest.Server){
		"stopped":             (*kubetest.Server).Stop,
		"without storage":     func(s *kubetest.Server) { respond(s, "/", http.StatusInternalServerError) },
		"expired credentials": func(s *kubetest.Server) { respond(s, "/", http.StatusUnauthorized) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server, f := startWith(t, echoPod(t, "etcd-0", "a"))
			conn, _ := connect(t, f, "etcd:2379")
			fail(server)
			_, err := f.DialContext(t.Context(), "tcp", "etcd:2379")
			if !errors.Is(err, ErrAPIServer) || errors.Is(err, syscall.ECONNREFUSED) || !errors.Is(f.Err(), ErrAPIServer) {
				t.Errorf("got %v, and %v from Err", err, f.Err())
			}
			if _, err := conn.Read(make([]byte, 1)); err == nil {
				t.Error("the open connection still works")
			}
		})
	}
}

func TestAPIServerFailureIsNoticedWithoutPods(t *testing.T) {
	t.Parallel()
	server, f := startWith(t)
	expectRefusal(t, f, "etcd:2379")
	respond(server, "/", http.StatusInternalServerError) // the watches stay open
	ctx, cancel := f.UntilFailure(t.Context())
	defer cancel()
	check(t, await.Until(t.Context(), await.Condition{Name: "the failure", Timeout: time.Minute}, func(context.Context) error {
		if _, err := f.DialContext(ctx, "tcp", "etcd:2379"); !errors.Is(context.Cause(ctx), ErrAPIServer) {
			return err
		}
		return nil
	}))
}

func TestMissingPermissionIsNamed(t *testing.T) {
	for part, want := range map[string]string{"/pods": "list pods", "watch=true": "watch services", "portforward": "forward a port of pod"} {
		server, f := startWith(t, echoPod(t, "etcd-0", "a"))
		respond(server, part, http.StatusForbidden)
		_, err := f.DialContext(t.Context(), "tcp", "etcd.test.svc:2379")
		if !errors.Is(err, errForbidden) {
			t.Fatalf("%s: got %v", part, err)
		}
		if text := err.Error(); !strings.Contains(text, want) || !strings.Contains(text, "the server's reason") {
			t.Errorf("got %q; want %q and the server's reason", text, want)
		}
		if remedies := problem.Of(err).Remedies(); len(remedies) != 1 || !strings.Contains(remedies[0], "pods/portforward") {
			t.Errorf("got the remedies %q", remedies)
		}
	}
}

func TestShortNameNeedsNoPermissionInOtherNamespaces(t *testing.T) {
	server, f := startWith(t, echoPod(t, "etcd-0", "a"))
	respond(server, "/namespaces/etcd/", http.StatusForbidden)
	connect(t, f, "etcd-0.etcd:2379")
	expectRefusal(t, f, "etcd-1.etcd:2379")
	check(t, f.Err())
}

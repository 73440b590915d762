package kubeclient

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// flakyServer is an http.RoundTripper that fails a number of requests, with a status code or a network error.
type flakyServer struct {
	failures   int
	code       int
	retryAfter string
	err        error
	bodies     []string // the bodies of all requests so far
}

func (s *flakyServer) RoundTrip(request *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(request.Body)
	s.bodies = append(s.bodies, string(body))
	switch {
	case len(s.bodies) > s.failures:
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
	case s.err != nil:
		return nil, s.err
	}
	return &http.Response{StatusCode: s.code, Header: http.Header{"Retry-After": {s.retryAfter}}, Body: http.NoBody}, err
}

// loadFlaky returns a client from a kubeconfig that sends its requests to the server.
func loadFlaky(t *testing.T, server *flakyServer) *Client {
	t.Helper()
	client := load(t, t.TempDir(), fields{"server": "https://127.0.0.1:1"}, fields{})
	client.requests = &http.Client{Transport: server}
	return client
}

// The durations are measured on the fake clock of package synctest.
func TestRetriesLikeKubectl(t *testing.T) {
	for name, c := range map[string]struct {
		method   string
		server   flakyServer
		succeeds bool
		waited   time.Duration
	}{
		"429":                     {http.MethodPost, flakyServer{failures: 4, code: 429, retryAfter: "2"}, true, 8 * time.Second},
		"503":                     {http.MethodPost, flakyServer{failures: 1, code: 503, retryAfter: "2"}, true, 2 * time.Second},
		"longer than the timeout": {http.MethodGet, flakyServer{failures: 2, code: 429, retryAfter: "60"}, true, 2 * time.Minute},
		"more than ten times":     {http.MethodGet, flakyServer{failures: 11, code: 429, retryAfter: "1"}, false, 10 * time.Second},
		"503 without Retry-After": {http.MethodGet, flakyServer{failures: 1, code: 503}, false, 0},
		"403":                     {http.MethodGet, flakyServer{failures: 1, code: 403, retryAfter: "1"}, false, 0},
		"reset read":              {http.MethodGet, flakyServer{failures: 1, err: syscall.ECONNRESET}, true, time.Second},
		"reset write":             {http.MethodPost, flakyServer{failures: 1, err: syscall.ECONNRESET}, false, 0},
		"refused":                 {http.MethodGet, flakyServer{failures: 1, err: syscall.ECONNREFUSED}, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			client := loadFlaky(t, &c.server).WithTimeout(20 * time.Second)
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				_, err := client.Send(t.Context(), c.method, "/", JSON, []byte("{}"))
				if waited := time.Since(start); (err == nil) != c.succeeds || waited != c.waited {
					t.Errorf("got %v after %s; want success %t after %s", err, waited, c.succeeds, c.waited)
				}
				if last := c.server.bodies[len(c.server.bodies)-1]; last != "{}" {
					t.Errorf("the last attempt had the body %q, want the original one", last)
				}
			})
		})
	}
}

// Behind a load balancer, the first connection stays pinned to the API server that is shutting down.
func TestRetryUsesNewConnection(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "credential", credential(t, fields{"token": "t"}))
	for _, user := range []fields{{"token": "t"}, plugin(t, dir, "cat credential")} {
		var first atomic.Value // the client's address on the first connection
		server := startServer(t, func(w http.ResponseWriter, r *http.Request) {
			if first.CompareAndSwap(nil, r.RemoteAddr) || first.Load() == r.RemoteAddr {
				w.Header().Set("Retry-After", "0")
				http.Error(w, "shutting down", http.StatusServiceUnavailable)
				return
			}
			echoCredentials(w, r)
		})
		cluster := fields{"server": server.URL, "certificate-authority": write(t, dir, "ca.crt", string(server.authority.Certificate()))}
		expectResponse(t, load(t, dir, cluster, user), "Bearer t")
	}
}

func TestContextEndsRetries(t *testing.T) {
	client := loadFlaky(t, &flakyServer{failures: 1, code: http.StatusTooManyRequests, retryAfter: "3600"})
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := client.Send(ctx, http.MethodPost, "/", JSON, []byte("{}"))
		if !errors.Is(err, context.DeadlineExceeded) || !IsStatus(err, http.StatusTooManyRequests) {
			t.Errorf("got %v, want the deadline and the last response", err)
		}
	})
}

func TestLocalClientIgnoresRetryAfter(t *testing.T) {
	client, err := NewLocal("https://127.0.0.1:1", "", nil)
	check(t, err)
	client.requests = &http.Client{Transport: &flakyServer{failures: 1000, code: http.StatusTooManyRequests, retryAfter: "30"}}
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		_, err := client.Send(t.Context(), http.MethodPost, "/", JSON, []byte("{}"))
		if waited := time.Since(start).Round(time.Second); !IsStatus(err, http.StatusTooManyRequests) || waited != 5*time.Second {
			t.Errorf("got %v after %s, want status 429 after 5s", err, waited)
		}
	})
}

package kube

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A login in a browser takes longer than any sensible timeout for a request. Here, the timeout expires before the plugin has started.
func TestConnectTimeoutExcludesLogin(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer server.Close()
	dir := t.TempDir()
	kubeconfig := filepath.Join(dir, "config")
	must(t, os.WriteFile(kubeconfig, []byte(`current-context: c
contexts: [{name: c, context: {cluster: k, user: u}}]
clusters: [{name: k, cluster: {server: "`+server.URL+`", insecure-skip-tls-verify: true}}]
users: [{name: u, user: {exec: {apiVersion: client.authentication.k8s.io/v1beta1, command: sh, args: ["`+dir+`/plugin"]}}}]`), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "plugin"), []byte(`touch "$0.ran"
echo '{"apiVersion": "client.authentication.k8s.io/v1beta1", "kind": "ExecCredential", "status": {"token": "t"}}'`), 0o600))
	r := &Runtime{cfg: Config{Kubeconfig: kubeconfig}}
	if err := r.connect(t.Context(), time.Nanosecond); !errors.Is(err, ErrNoCluster) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want the first request to time out", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "plugin.ran")); err != nil {
		t.Errorf("the login did not finish: %v", err)
	}
}

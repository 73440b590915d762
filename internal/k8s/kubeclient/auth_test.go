package kubeclient

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/pki"
)

// startEchoServer starts a server that responds with the credentials that it received, and rejects the token "expired".
func startEchoServer(t *testing.T, authority *pki.Authority) Cluster {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer expired" {
			http.Error(w, `{"message": "log in again"}`, http.StatusUnauthorized)
			return
		}
		seen := r.Header.Get("Authorization")
		for _, certificate := range r.TLS.PeerCertificates {
			seen += "certificate of " + certificate.Subject.CommonName
		}
		for _, name := range []string{"Impersonate-User", "Impersonate-Group", "Impersonate-Extra-Example.com%2fteam"} {
			if values := r.Header.Values(name); values != nil {
				seen += fmt.Sprint(" ", values)
			}
		}
		json.NewEncoder(w).Encode(seen) //nolint:errcheck,gosec // the client checks it
	}))
	clients := x509.NewCertPool()
	clients.AppendCertsFromPEM(authority.Certificate())
	server.TLS = &tls.Config{ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: clients, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return Cluster{Server: server.URL, CertificateAuthorityData: trusted}
}

func TestRequestsCarryCredentials(t *testing.T) {
	authority, err := pki.NewAuthority("test")
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.Client("ann")
	if err != nil {
		t.Fatal(err)
	}
	cluster := startEchoServer(t, authority)
	login := write(t, "login", "#!/bin/sh\n"+`echo "$KUBERNETES_EXEC_INFO" >"$0.info"; echo '{"status": {"token": "'$1$SUFFIX'"}}'`)
	if err := os.Chmod(login, 0o700); err != nil {
		t.Fatal(err)
	}
	program := &plugin{
		Command: login, Args: []string{"pro"}, Env: []struct{ Name, Value string }{{"SUFFIX", "gram"}}, ProvideClusterInfo: true,
	}
	for want, user := range map[string]User{
		"":                       {},
		"Bearer text":            {Token: "text", Exec: program},
		"Bearer file":            {TokenFile: write(t, "token", "file\n")},
		"Basic YW5uOnNlY3JldA==": {Username: "ann", Password: "secret"},
		"certificate of ann":     {ClientCertificateData: pair.Certificate, ClientKey: write(t, "key", string(pair.Key)), Exec: program},
		"Bearer program":         {Exec: program},
		"Bearer text [bob] [a b] [x]": {
			Token: "text", Impersonate: "bob", ImpersonateGroups: []string{"a", "b"},
			ImpersonateExtra: map[string][]string{"example.com/team": {"x"}},
		},
	} {
		client, err := New(cluster, user)
		if err != nil {
			t.Fatal(err)
		}
		var seen string
		if err := client.Get(t.Context(), "/", &seen); err != nil || seen != want {
			t.Errorf("the server received %q, %v; want %q", seen, err, want)
		}
	}
	if info, err := os.ReadFile(login + ".info"); err != nil || !strings.Contains(string(info), cluster.Server) {
		t.Errorf("got exec info %s, %v; want it to contain the server's URL", info, err)
	}
}

// A plugin can be slow or interactive, so it runs again only after its credentials have expired or were rejected.
func TestPluginRunsAgainOnlyWhenNeeded(t *testing.T) {
	authority, err := pki.NewAuthority("test")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	login := write(t, "login", `cd `+dir+`; echo >>runs; echo '{"status": {"token": "'$(cat token)'"}}'`)
	client, err := New(startEchoServer(t, authority), User{Exec: &plugin{Command: "sh", Args: []string{login}}})
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		token   string
		refused bool
		runs    int
	}{{"expired", true, 1}, {"new", false, 2}, {"newer", false, 2}} {
		if err := os.WriteFile(filepath.Join(dir, "token"), []byte(c.token), 0o600); err != nil {
			t.Fatal(err)
		}
		var seen string
		err := client.Get(t.Context(), "/", &seen)
		runs, _ := os.ReadFile(filepath.Join(dir, "runs"))
		if IsStatus(err, http.StatusUnauthorized) != c.refused || len(runs) != c.runs {
			t.Errorf("request %d: got %q, %v after %d runs; want %+v", i, seen, err, len(runs), c)
		}
	}
}

func TestCredentialsAreNotSentInTheClear(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		json.NewEncoder(w).Encode(r.Header.Get("Authorization")) //nolint:errcheck,gosec // the client checks it
	}))
	defer server.Close()
	client, err := New(Cluster{Server: server.URL}, User{Token: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	var seen string
	if err := client.Get(t.Context(), "/", &seen); err != nil || seen != "" {
		t.Errorf("the server received %q, %v; want no credentials", seen, err)
	}
}

package kubeclient

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

// twoContexts is a kubeconfig without a current-context. The cluster of the context "gone" is missing.
const twoContexts = `apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://127.0.0.1:1"}}]
contexts: [{name: mine, context: {cluster: test}}, {name: gone, context: {cluster: missing}}]
`

func TestLoadErrors(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	dir := t.TempDir()
	path := write(t, dir, "config", twoContexts)
	for _, c := range []struct{ path, variable, context, want string }{
		{path, "", "", "no current-context; use --context to choose one of these contexts: gone, mine"},
		{path, "", "other", `no context "other"; use --context to choose one of these contexts: gone, mine`},
		{path, "", "gone", `"gone" refers to an undefined cluster`},
		{"", path + ".none", "", "no kubeconfig found"},
		{"", path + ".none", "mine", `no context "mine"; use --kubeconfig`},
		{path + ".none", path, "mine", "no such file"},
		{write(t, dir, "corrupt", "{"), "", "", filepath.Join(dir, "corrupt")},
	} {
		t.Setenv("KUBECONFIG", c.variable)
		if _, err := Load(c.path, c.context); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("context %q: got %v, want %q", c.context, err, c.want)
		}
	}
}

func TestFirstKubeconfigWins(t *testing.T) {
	dir := t.TempDir()
	first := write(t, dir, "first", `contexts: [{name: one, context: {cluster: c, namespace: mine}}]
clusters: [{name: c, cluster: {server: "https://first"}}]`)
	second := write(t, dir, "second", `current-context: one
contexts: [{name: one, context: {cluster: other}}]
clusters: [{name: c, cluster: {server: "https://second"}}]`)
	t.Setenv("KUBECONFIG", strings.Join([]string{"/missing", first, second}, string(filepath.ListSeparator)))
	client, err := Load("", "")
	check(t, err)
	if client.Server != "https://first" || client.Namespace != "mine" {
		t.Errorf("got %s, namespace %q; want the values from the first file", client.Server, client.Namespace)
	}
}

// Rancher serves each cluster under a path. Relative files are resolved against the kubeconfig's directory.
func TestServerPathServerNameAndRelativeFiles(t *testing.T) {
	server := startServer(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `"%s %s %s"`, r.TLS.ServerName, r.URL.Path, r.Header.Get("Authorization")) //nolint:errcheck,gosec // the client checks it
	})
	dir := t.TempDir()
	write(t, dir, "ca.crt", string(server.authority.Certificate()))
	write(t, dir, "token", "t\n")
	cluster := fields{"server": server.URL + "/k8s/clusters/c-1/", "tls-server-name": "api.test", "certificate-authority": "ca.crt"}
	expectResponse(t, load(t, dir, cluster, fields{"tokenFile": "token"}), "api.test /k8s/clusters/c-1/version Bearer t")
}

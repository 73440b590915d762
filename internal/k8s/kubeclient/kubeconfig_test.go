package kubeclient

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestLoadErrors(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	path := write(t, "config", `{apiVersion: v1, kind: Config, clusters: [{name: test, cluster: {server: "https://127.0.0.1:1"}}],
		contexts: [{name: mine, context: {cluster: test}}, {name: gone, context: {cluster: missing}}]}`)
	for _, c := range []struct{ path, variable, context, want string }{
		{path, "", "", "no current-context; choose one with --context: gone, mine"},
		{path, "", "other", `no context "other"; choose one with --context: gone, mine`},
		{path, "", "gone", `"gone" refers to an undefined cluster`},
		{"", path + ".none", "", "no kubeconfig found"},
		{path + ".none", path, "mine", "no such file"},
	} {
		t.Setenv("KUBECONFIG", c.variable)
		if _, err := Load(c.path, c.context); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("context %q: got %v, want %q", c.context, err, c.want)
		}
	}
}

func TestFirstKubeconfigWins(t *testing.T) {
	first := write(t, "first", `{contexts: [{name: one, context: {cluster: c, user: u, namespace: mine}}],
		clusters: [{name: c, cluster: {server: "https://first", certificate-authority: ../ca.crt}}]}`)
	second := write(t, "second", `{current-context: one, contexts: [{name: one, context: {cluster: other}}],
		clusters: [{name: c, cluster: {server: "https://second"}}],
		users: [{name: u, user: {client-certificate: certs/u.crt, tokenFile: /token, exec: {command: ./login}}}]}`)
	t.Setenv("KUBECONFIG", strings.Join([]string{"/missing", first, second}, string(filepath.ListSeparator)))
	config, err := readKubeconfigs("")
	if err != nil {
		t.Fatal(err)
	}
	cluster, user, namespace, err := config.choose("")
	if err != nil || cluster.Server != "https://first" || namespace != "mine" {
		t.Errorf("got %+v, namespace %q, %v; want the values from the first file", cluster, namespace, err)
	}
	for got, want := range map[string]string{
		cluster.CertificateAuthority: filepath.Join(filepath.Dir(first), "../ca.crt"),
		user.ClientCertificate:       filepath.Join(filepath.Dir(second), "certs/u.crt"),
		user.Exec.Command:            filepath.Join(filepath.Dir(second), "login"),
		user.TokenFile:               "/token",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

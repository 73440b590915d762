//go:build integration

package kubeclient

import (
	"bytes"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

const serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// inPod runs test in a child process that appears to be in a pod, whose API server listens on host. client-go reads the service account
// from a fixed path, so the child changes its root to a temporary directory.
func inPod(t *testing.T, host string, test func()) {
	t.Helper()
	const rootVariable = "ETCD_DRILL_TEST_POD_ROOT"
	root := os.Getenv(rootVariable)
	if root == "" {
		runAsRoot(t, rootVariable+"="+t.TempDir(), "TMPDIR=/", "GOTMPDIR=", "KUBECONFIG=/missing", "POD_NAMESPACE=")
		return
	}
	if err := syscall.Chroot(root); err != nil {
		needs.Missing(t, "permission to change the root directory: "+err.Error())
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		needs.Missing(t, "the address "+host+": "+err.Error())
	}
	server := serve(t, listener, authenticatedPod)
	_, port, err := net.SplitHostPort(listener.Addr().String())
	check(t, err)
	t.Setenv("KUBERNETES_SERVICE_HOST", host)
	t.Setenv("KUBERNETES_SERVICE_PORT", port)
	check(t, os.MkdirAll(serviceAccountDir, 0o700))
	write(t, serviceAccountDir, "ca.crt", string(server.authority.Certificate()))
	write(t, serviceAccountDir, "token", "pod")
	write(t, serviceAccountDir, "namespace", "ci")
	test()
}

// runAsRoot runs the current test in a child process with additional environment variables, in a user namespace if necessary.
func runAsRoot(t *testing.T, environment ...string) {
	t.Helper()
	var output bytes.Buffer
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	child.Env = append(os.Environ(), environment...)
	child.Stdout = &output
	child.Stderr = &output
	if os.Getuid() != 0 {
		child.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		}
	}
	if err := child.Start(); err != nil {
		needs.Missing(t, "root or a user namespace: "+err.Error())
	}
	switch err := child.Wait(); {
	case err == nil && strings.Contains(output.String(), "--- SKIP: "):
		t.Skip(output.String())
	case err != nil || !strings.Contains(output.String(), "--- PASS: "):
		t.Errorf("%v\n%s", err, &output)
	}
}

// expectPodCluster checks that a kubeconfig selects the pod's own cluster and the namespace.
func expectPodCluster(t *testing.T, file, namespace string) {
	t.Helper()
	client, err := Load(file, "")
	check(t, err)
	expectResponse(t, client, "Bearer pod")
	expectEcho(t, startExec(t, client))
	if client.Namespace != namespace {
		t.Errorf("got namespace %q, want %q", client.Namespace, namespace)
	}
}

func TestPodUsesServiceAccount(t *testing.T) {
	inPod(t, "127.0.0.1", func() {
		expectPodCluster(t, "", "ci")
		expectPodCluster(t, write(t, "/", "config", "current-context: c\ncontexts: [{name: c, context: {namespace: other}}]"), "other")
	})
}

func TestPodInIPv6Cluster(t *testing.T) {
	inPod(t, "::1", func() { expectPodCluster(t, "", "ci") })
}

func TestPodDoesNotReplaceKubeconfigCluster(t *testing.T) {
	inPod(t, "127.0.0.1", func() {
		for _, current := range []string{"typo", "gone", ""} {
			path := write(t, "/", "config", twoContexts+"current-context: "+current)
			t.Setenv("KUBECONFIG", path)
			for _, file := range []string{path, ""} {
				if client, err := Load(file, ""); err == nil {
					t.Errorf("current-context %q: got a client for %s, want an error", current, client.Server)
				}
			}
		}
		if client, err := Load("", "mine"); err != nil || client.Server != "https://127.0.0.1:1" {
			t.Errorf("got %+v, %v; want the kubeconfig's cluster", client, err)
		}
	})
}

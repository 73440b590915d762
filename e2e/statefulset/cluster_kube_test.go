//go:build kube

// Package statefulset tests the StatefulSet example on the current Kubernetes cluster, with observers inside and outside of it.
// `make test-kube` runs it.
package statefulset

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/pki"
)

const (
	example = "../../docs/examples/statefulset"
	backup  = "/backups/test.db"
	// waitTimeout limits each wait for Kubernetes.
	waitTimeout = 5 * time.Minute
)

func pods() []string { return []string{"etcd-0", "etcd-1", "etcd-2"} }

// cluster is the example's StatefulSet in a namespace of its own.
type cluster struct {
	t          *testing.T
	kubeconfig string // selects the namespace
	tlsDir     string // has a subdirectory with the files of each Secret
}

// startCluster creates the example's StatefulSet and waits until it is ready.
func startCluster(t *testing.T) cluster {
	t.Helper()
	return startClusterIn(t, "etcd-drill-"+strings.ToLower(rand.Text()[:8]))
}

// startClusterIn is like startCluster, for a namespace that does not exist yet.
func startClusterIn(t *testing.T, namespace string) cluster {
	t.Helper()
	if os.Getenv("ETCD_DRILL_RUNTIME") != "kube" { // kubectl's current context may be a cluster that is not meant for tests
		needs.Missing(t, "the Kubernetes cluster of make test-kube")
	}
	c := cluster{t: t, kubeconfig: filepath.Join(t.TempDir(), "kubeconfig"), tlsDir: t.TempDir()}
	config, err := exec.CommandContext(t.Context(), "kubectl", "config", "view", "--minify", "--flatten").Output()
	c.check(err)
	c.check(os.WriteFile(c.kubeconfig, config, 0o600))
	c.kubectl("create", "namespace", namespace)
	c.kubectl("config", "set-context", "--current", "--namespace", namespace)
	t.Cleanup(func() {
		if t.Failed() {
			c.logState()
		}
		c.kubectl("delete", "namespace", namespace, "--wait=false")
	})
	c.createSecrets()
	c.kubectl("apply", "--filename", example+"/etcd.yaml")
	c.awaitRollout()
	return c
}

func (c cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// run runs a command in the cluster's namespace and returns its combined output. It also works during the test's cleanup.
func (c cluster) run(name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.t.Context()), 2*waitTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.kubeconfig)
	output, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", cmd, err, output)
	}
	return strings.TrimSpace(string(output)), err
}

func (c cluster) kubectl(args ...string) string {
	c.t.Helper()
	output, err := c.run("kubectl", args...)
	c.check(err)
	return output
}

// etcdctl runs etcdctl in a pod, against that pod's member.
func (c cluster) etcdctl(pod string, args ...string) string {
	c.t.Helper()
	return c.kubectl(etcdctlIn(pod, args...)...)
}

// etcdctlIn returns the arguments with which kubectl runs etcdctl in a pod.
func etcdctlIn(pod string, args ...string) []string {
	return append([]string{
		"exec", pod, "--container=etcd", "--", "etcdctl", "--endpoints=https://" + pod + ".etcd:2379", "--command-timeout=1m",
		"--dial-timeout=1m", "--cacert=/tls/ca.crt", "--cert=/tls/tls.crt", "--key=/tls/tls.key",
	}, args...)
}

func (c cluster) createSecrets() {
	authority, err := pki.NewAuthority("test")
	c.check(err)
	server, err := authority.Member("etcd", "etcd-client", "etcd-0.etcd", "etcd-1.etcd", "etcd-2.etcd", "etcd-3.etcd", "etcd-4.etcd")
	c.check(err)
	client, err := authority.Client("root")
	c.check(err)
	for name, pair := range map[string]pki.Pair{"etcd-server-tls": server, "etcd-client-tls": client} {
		dir := filepath.Join(c.tlsDir, name)
		c.check(os.Mkdir(dir, 0o700))
		for file, content := range map[string][]byte{"ca.crt": authority.Certificate(), "tls.crt": pair.Certificate, "tls.key": pair.Key} {
			c.check(os.WriteFile(filepath.Join(dir, file), content, 0o600))
		}
		c.kubectl("create", "secret", "generic", name, "--from-file", dir)
	}
}

// await polls kubectl until its output contains the text.
func (c cluster) await(text string, args ...string) {
	c.t.Helper()
	timeout := time.After(waitTimeout)
	for {
		output, err := c.run("kubectl", args...)
		if err == nil && strings.Contains(output, text) {
			return
		}
		select {
		case <-timeout:
			c.t.Fatalf("kubectl %v did not print %q within %s:\n%s", args, text, waitTimeout, output)
		case <-time.After(time.Second):
		}
	}
}

func (c cluster) awaitRollout() {
	c.t.Helper()
	c.kubectl("rollout", "status", "statefulset/etcd", "--timeout", waitTimeout.String())
}

func (c cluster) patch(patch string) {
	c.t.Helper()
	c.kubectl("patch", "statefulset/etcd", "--patch", patch)
}

// replaceVolume restarts a pod with an empty data volume.
func (c cluster) replaceVolume(pod string) {
	c.t.Helper()
	c.kubectl("delete", "persistentvolumeclaim", "data-"+pod, "--wait=false")
	c.kubectl("delete", "pod", pod)
}

func (c cluster) logState() {
	for _, args := range [][]string{
		{"get", "pods,persistentvolumeclaims"},
		{"logs", "--selector=app=etcd", "--all-containers", "--prefix", "--ignore-errors", "--tail=15"},
		{"logs", "job/etcd-drill-observe"},
	} {
		output, _ := c.run("kubectl", args...) // the output includes any error
		c.t.Log(output)
	}
}

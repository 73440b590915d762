//go:build integration

package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ops/node"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// podNode is a kubeadm node whose root is the host's directory. A process stands in for etcd, and is listed in the directory proc.
type podNode struct {
	*testHost
	script string // the runbook
}

// newPodNode returns a node whose systemctl runs a script. With a health port, the kubelet's configuration has that port.
func newPodNode(t *testing.T, systemctl, healthPort string) podNode {
	t.Helper()
	n := podNode{testHost: newTestHost(t)}
	n.script = kubeadmNode(n.testHost)
	etcd := exec.CommandContext(t.Context(), "sleep", "3600")
	if err := etcd.Start(); err != nil {
		t.Fatal(err)
	}
	proc := filepath.Join(n.dir, "proc", fmt.Sprint(etcd.Process.Pid))
	go func() {
		_ = etcd.Wait()        // it is always killed
		_ = os.RemoveAll(proc) // otherwise, the test fails
	}()
	const manifest = "{kind: Pod, metadata: {name: etcd}, spec: {containers: [{name: etcd, volumeMounts: [{name: d, mountPath: /d}],\n" +
		"  command: [etcd, --data-dir=/d, '--advertise-client-urls=http://127.0.0.1:1']}], volumes: [{name: d, hostPath: {\n" +
		"  path: DIR\n  }}]}}\n"
	n.mustRun(fmt.Sprintf(`set -e; mkdir -p %s usr/bin var/lib/kubelet
		printf '%%s\0' etcd --data-dir=/d --advertise-client-urls=http://127.0.0.1:1 >%[1]s/cmdline; echo 0::/kubepods/1 >%[1]s/cgroup
		printf %%s %s >kubernetes/manifests/etcd.yaml; rm kubernetes/manifests/kube-*
		printf 'staticPodPath: /kubernetes/manifests\nhealthzPort: %s\n' >var/lib/kubelet/config.yaml; ln -s %s/systemctl usr/bin`,
		shell.Path(proc), shell.Quote(strings.Replace(manifest, "DIR", n.dir+"/data", 1)), healthPort, shell.Path(n.bin)))
	kill := fmt.Sprintf("test -e %s && rm -r %[1]s && kill %d", shell.Path(proc), etcd.Process.Pid)
	n.fake("pkill", kill)
	n.fake("crictl", `if [ "$1" = stop ]; then `+kill+"; else ls proc; fi")
	n.fake("systemctl", "cd "+shell.Path(n.dir)+"; "+systemctl)
	n.fake("sleep", "")
	return n
}

func (n podNode) member() node.Member {
	n.t.Helper()
	m, err := node.Discover(n.t.Context(), node.Options{Root: n.dir})
	if err != nil {
		n.t.Fatal(err)
	}
	return m
}

// TestNoProcedureStopsEtcdThatTheKubeletCannotStart runs the three implementations that stop static pods on the same nodes.
func TestNoProcedureStopsEtcdThatTheKubeletCannotStart(t *testing.T) {
	t.Parallel()
	needs.Tool(t, "curl") // the scripts ask the kubelet with it
	port := func(handler http.Handler) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.URL[strings.LastIndex(server.URL, ":")+1:]
	}
	kubelets := map[string]struct {
		systemctl, healthPort string
		works                 bool
	}{
		"works":          {"", port(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})), true},
		"does not start": {"exit 1", "0", false},
		"crashes":        {`[ "$1" = restart ] || mkdir was-active`, "0", false},
		"is not healthy": {"", port(http.NotFoundHandler()), false},
	}
	procedures := map[string]func(n podNode, works bool) (output string){
		"restore": func(n podNode, works bool) string {
			timeout := time.Minute
			if !works { // Stop would wait for most of that minute
				timeout = 3 * time.Second
			}
			ctx, cancel := context.WithTimeout(n.t.Context(), timeout)
			defer cancel()
			return fmt.Sprint(n.member().Pods.Stop(ctx))
		},
		"diagnose": func(n podNode, _ bool) string {
			out, _ := n.run("set -e\n" + strings.Join(n.member().Commands().Stop, "\n")) // the process shows what has happened
			return out
		},
		"runbook": func(n podNode, _ bool) string {
			out, _ := n.run(n.script) // it fails at the latest when no kubelet starts etcd
			return out
		},
	}
	for state, kubelet := range kubelets {
		for name, stop := range procedures {
			t.Run(name+" if the kubelet "+state, func(t *testing.T) {
				t.Parallel()
				n := newPodNode(t, kubelet.systemctl, kubelet.healthPort)
				out := stop(n, kubelet.works)
				isStopped := n.mustRun("ls proc") == ""
				if isStopped != kubelet.works {
					t.Errorf("etcd was stopped: %t, want %t\n%s", isStopped, kubelet.works, out)
				}
			})
		}
	}
}

//go:build integration

package main

import (
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

func TestK3sRunbookOnlyPrintsInstructions(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	snapshot, err := filepath.Abs("../../recovery/testdata/k3s-snapshot")
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"k3s", "systemctl", "mv"} {
		h.fake(command, "touch ran")
	}
	h.mustRun("cp " + shell.Path(snapshot) + " .")
	// k3s changes its working directory before it opens the snapshot.
	for path, want := range map[string]string{"k3s-snapshot": `"$PWD"/k3s-snapshot`, snapshot: shell.Path(snapshot)} {
		script := h.runbook(path)
		expectInOrder(t, script, "the server token", "systemctl stop k3s", "--cluster-reset-restore-path="+want)
		if err := h.expectNoChange(script, "k3s server --cluster-reset"); err != nil {
			t.Error(err)
		}
	}
}

func TestOpenShiftRunbookPreparesTheChosenBackup(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	h.fake("sudo", "touch ran")
	for day, values := range map[string]string{"10": "abc", "17": "abcd"} {
		backup{name: "snapshot_2026-12-" + day + "_160000.db", values: values, member: "cp1"}.write(t, h.dir)
	}
	h.mustRun("echo 17 >static_kuberesources_2026-12-17_160000.tar.gz")
	script := h.runbook("snapshot_2026-12-10_160000.db")
	h.expectRefusal(script, "Cannot read static_kuberesources_2026-12-10_160000.tar.gz")
	h.mustRun("echo 10 >static_kuberesources_2026-12-10_160000.tar.gz")
	h.mustRun("set -e\n" + script + script + `test ! -e ran
		cmp restore-*/snapshot*.db snapshot_2026-12-10_160000.db
		test "$(cat restore-*/static_kuberesources*.tar.gz)" = 10`)
}

// kubeadmNode turns the host into a control-plane node whose /etc/kubernetes is the directory "kubernetes", and returns its runbook. The
// file "running" holds the container IDs that the fake crictl lists.
func kubeadmNode(h *testHost) string {
	h.fake("crictl", "cat running")
	h.fake("systemctl", `echo "$@" >>systemctl.log`)
	h.mustRun(`set -e; mkdir -p kubernetes/manifests; touch running kubernetes/manifests/{kube-apiserver,kube-vip}.yaml
		printf '  - hostPath:\n      path: %s/data\n' "$PWD" >kubernetes/manifests/etcd.yaml`)
	inDir := strings.NewReplacer("=/etc/kubernetes/", "=kubernetes/", "=/var/lib/kubelet/", "=var/lib/kubelet/")
	return inDir.Replace(h.runbook("backup.db", "--for", "kubeadm"))
}

func TestKubeadmRunbookStopsAndStartsTheStaticPods(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := kubeadmNode(h)
	h.mustRun("echo 1f0c9a7e >running")
	if out, err := h.run(script); err == nil || !strings.Contains(out, "The static pods did not stop") {
		t.Fatalf("got %v, want a timeout\n%s", err, out)
	}
	h.mustRun(`set -ex; test "$(cat data/member/snap/db)" = old; test "$(ls kubernetes/manifests)" = kube-vip.yaml; : >running`)

	if out, err := h.run(script); err == nil || !strings.Contains(out, "etcd did not start") { // there is no kubelet
		t.Fatalf("got %v, want a timeout\n%s", err, out)
	}
	h.expectRestored(script, h.peerURL)
	h.mustRun(`set -ex; test ! -e kubernetes/stopped; ls kubernetes/manifests/{etcd,kube-apiserver}.yaml; grep kubelet systemctl.log`)
	if err := h.expectNoChange("flock data/member/snap/db "+script, "already restored"); err != nil {
		t.Errorf("running the script again with etcd running: %v", err)
	}
}

func TestKubeadmRunbookStopsPodsThatTheKubeletLeavesRunning(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := kubeadmNode(h)
	h.fake("crictl", `if [ "$1" = stop ]; then grep -q 'restart kubelet' systemctl.log && : >running; else cat running; fi`)
	h.mustRun("echo 1f0c9a7e >running")
	if out, _ := h.run(script); !strings.Contains(out, "etcd did not start") { // there is no kubelet
		t.Errorf("the script did not get past stopping the pods:\n%s", out)
	}
}

func TestKubeadmRunbookRefusesANodeThatDoesNotMatch(t *testing.T) {
	t.Parallel()
	for change, want := range map[string]string{
		"rm kubernetes/manifests/etcd.yaml":                              "Cannot read kubernetes/manifests/etcd.yaml",
		"sed -i s,/data$,/data-restored, kubernetes/manifests/*":         "does not mount data",
		"echo '    - --wal-dir=/wal' >>kubernetes/manifests/etcd.yaml":   "has --wal-dir",
		"mkdir kubernetes/stopped; echo a >kubernetes/stopped/etcd.yaml": "etcd.yaml is in both",
	} {
		h := newTestHost(t)
		script := kubeadmNode(h)
		h.mustRun(change)
		h.expectRefusal(script, want)
	}
}

func TestKubeadmRunbookComparesTheDataDirectory(t *testing.T) {
	t.Parallel()
	// The script's data directory is $PWD/data. It reports that etcd did not start if it accepts the manifest, because there is no kubelet.
	for name, c := range map[string]struct {
		flag, mount, hostPath string
		refused               bool
	}{
		"different mount path":   {flag: "--data-dir=/etcd/", mount: "/etcd", hostPath: "/data"},
		"parent is mounted":      {flag: `"--data-dir=/etcd/data"`, mount: "/etcd/"},
		"subPath":                {flag: "--data-dir=/etcd", mount: "/etcd\n      subPath: data"},
		"variable":               {flag: "--data-dir=/etcd/$(NAME)", mount: "/etcd"},
		"repeated flag":          {flag: "--data-dir=/etcd/old\n    - --data-dir=/etcd # new", mount: "/etcd", hostPath: "/data"},
		"etcd uses a child":      {flag: "--data-dir=/etcd/restored", mount: "/etcd", hostPath: "/data", refused: true},
		"etcd uses the parent":   {flag: "--data-dir=/etcd", mount: "/etcd", refused: true},
		"etcd uses another path": {flag: "'--data-dir=/etcd/other' # new", mount: `"/etcd"`, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newTestHost(t)
			script := kubeadmNode(h)
			manifest := "    - " + c.flag + "\n    - mountPath: " + c.mount + "\n  - hostPath:\n      path: " + h.dir + c.hostPath + "\n"
			h.mustRun("printf %s " + shell.Quote(manifest) + " >kubernetes/manifests/etcd.yaml")
			if c.refused {
				h.expectRefusal(script, "which is not data on this host")
			} else if out, _ := h.run(script); !strings.Contains(out, "etcd did not start") {
				t.Errorf("the script rejected the manifest:\n%s", out)
			}
		})
	}
}

func TestKubeadmRunbookRequiresEtcdToOpenTheRestoredData(t *testing.T) {
	t.Parallel()
	h := newTestHost(t)
	script := kubeadmNode(h)
	h.mustRun(script + "test -e data/member/restored-*")
	listener, err := net.Listen("tcp", strings.TrimPrefix(h.peerURL, "http://")) // an etcd that runs on different data
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close() //nolint:errcheck // nothing is written
	h.expectRefusal(script, "etcd did not start on the restored data")
}

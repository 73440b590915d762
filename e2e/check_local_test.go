package e2e

import (
	"fmt"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
)

// localManifest is a static pod manifest for a member with the given client URL, whose certificates are in the given host directory.
const localManifest = `kind: Pod
metadata: {name: etcd, namespace: kube-system}
spec:
  containers:
  - name: etcd
    command: [etcd, --data-dir=/host/data, "--advertise-client-urls=%s"]
    args: [--trusted-ca-file=/host/ca.pem, --cert-file=/host/root.pem, --key-file=/host/root-key.pem,
      --experimental-initial-corrupt-check, --experimental-watch-progress-notify-interval=5s, "--election-timeout=$(TIMEOUT)"]
    env: [{name: ETCD_LISTEN_PEER_URLS, value: "http://localhost:1"}, {name: ETCD_PROXY, value: "off"}]
    volumeMounts: [{name: host, mountPath: /host}]
  volumes: [{name: host, hostPath: {path: %q}}]
`

var _ = Describe("check --local", Label("cli", "etcd"), func() {
	It("finds the endpoint, the certificates and the removed flags in a static pod manifest", func(ctx SpecContext) {
		cluster := startCluster(ctx, drill.Spec{Members: 1, TLS: true})
		cluster.put(ctx, map[string]string{"/a": "1"})
		u := processUser()
		u.env = []string{"ETCDCTL_CACERT=/other-cluster/ca.pem"}
		cluster.certificate(u, "root")
		manifests := filepath.Join(u.home, "manifests")
		Expect(os.Mkdir(manifests, 0o700)).To(Succeed())
		u.put("manifests/etcd.yaml", fmt.Appendf(nil, localManifest, cluster.endpoints(ctx)[0], u.home))

		p := u.run("check", "--local", "--manifest-dir", manifests, "--etcd", "3.7")
		p.expectExit(ctx, 0)
		Expect(p.report().Backup.Warnings).To(ContainElement(ContainSubstring(
			"does not have --experimental-initial-corrupt-check or --experimental-watch-progress-notify-interval.")))
		Expect(p.report().Backup.Warnings).To(ContainElement(MatchRegexp(`has no setting for ETCD_PROXY in \S+, and would ignore it`)))
		Expect(p.report().Backup.Taken.Member).To(Equal("m1"))
	})

	It("compares a backup with the member that etcd's variables describe", func(ctx SpecContext) {
		cluster := startCluster(ctx, drill.Spec{Members: 1})
		cluster.put(ctx, map[string]string{"/a": "1"})
		backup := cluster.snapshot(ctx)
		cluster.put(ctx, map[string]string{"/registry/pods/default/web": "2"})
		u := processUser()
		u.env = []string{"ETCD_ADVERTISE_CLIENT_URLS=" + cluster.endpoints(ctx)[0]}
		p := u.run("check", backup, "--against", "local", "--manifest-dir", "none")
		p.expectExit(ctx, 0)
		Expect(p.report().Backup.Against.Resources).To(HaveKeyWithValue("pods", HaveField("New", BeEquivalentTo(1))))

		cluster = cluster.restoredFrom(ctx, backup)
		u.env = []string{"ETCD_ADVERTISE_CLIENT_URLS=" + cluster.endpoints(ctx)[0]}
		u.run("check", backup, "--restored", "--local", "--manifest-dir", "none").expectExit(ctx, 0)
	})
})

//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// clusterDownSteps returns the shell blocks under a heading of docs/cluster-down.md or docs/copy-keys.md, up to the next heading. It omits
// blocks that only set variables to example values. A spec must run every step, so it states how many it expects.
func clusterDownSteps(heading string, count int) (steps []string) {
	GinkgoHelper()
	pages := string(must(os.ReadFile("../docs/cluster-down.md"))) + string(must(os.ReadFile("../docs/copy-keys.md")))
	_, section, found := strings.Cut(pages, "# "+heading+"\n")
	Expect(found).To(BeTrue(), "the page has no heading %q", heading)
	section, _, _ = strings.Cut(section, "\n#")
	setsVariables := regexp.MustCompile(`^(export )?\w+=`)
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(section, -1) {
		if !setsVariables.MatchString(block[1]) {
			steps = append(steps, block[1])
		}
	}
	Expect(steps).To(HaveLen(count))
	return steps
}

// memberHost is a machine that runs one member, configured by ETCD_* variables as under systemd.
type memberHost struct {
	shell     userShell
	binary    string
	name      string
	dataDir   string
	peerURL   string
	clientURL string
	config    []string
	etcd      *gexec.Session // nil until the first start
}

// startHosts starts a cluster of three members that is killed when the spec ends.
func startHosts(ctx context.Context) (hosts []*memberHost) {
	GinkgoHelper()
	var peers, endpoints []string
	for i := range 3 {
		h := &memberHost{
			binary:    filepath.Join(installEmbeddedEtcd(), "etcd"),
			name:      fmt.Sprintf("m%d", i+1),
			dataDir:   tempPath("data"),
			peerURL:   "http://" + must(loopback.FreeAddress(ctx)),
			clientURL: "http://" + must(loopback.FreeAddress(ctx)),
		}
		hosts = append(hosts, h)
		peers = append(peers, h.name+"="+h.peerURL)
		endpoints = append(endpoints, h.clientURL)
	}
	for _, h := range hosts {
		h.shell = processUser().shell("ETCDCTL_ENDPOINTS=" + strings.Join(endpoints, ","))
		h.config = []string{
			"ETCD_NAME=" + h.name, "ETCD_DATA_DIR=" + h.dataDir, "ETCD_INITIAL_CLUSTER=" + strings.Join(peers, ","),
			"ETCD_LISTEN_PEER_URLS=" + h.peerURL, "ETCD_INITIAL_ADVERTISE_PEER_URLS=" + h.peerURL,
			"ETCD_LISTEN_CLIENT_URLS=" + h.clientURL, "ETCD_ADVERTISE_CLIENT_URLS=" + h.clientURL, "ETCD_LOG_LEVEL=error",
		}
		DeferCleanup(h.kill)
		h.systemctl(ctx, "systemctl start etcd")
	}
	hosts[0].repeat(ctx, "etcdctl endpoint health")
	return hosts
}

// systemctl does what systemd would do for the command.
func (h *memberHost) systemctl(ctx context.Context, command string) {
	GinkgoHelper()
	match := regexp.MustCompile(`^systemctl (start|stop|restart)( --no-block)? etcd$`).FindStringSubmatch(command)
	Expect(match).NotTo(BeNil(), command)
	if match[1] != "start" {
		Eventually(ctx, h.etcd.Terminate()).Should(gexec.Exit())
	}
	if match[1] != "stop" {
		cmd := exec.Command(h.binary)
		cmd.Env = h.config
		h.etcd = must(gexec.Start(cmd, GinkgoWriter, GinkgoWriter))
	}
}

func (h *memberHost) kill() {
	if h.etcd != nil {
		<-h.etcd.Kill().Exited
	}
}

// repeat runs a script until it succeeds, as a user does while the members connect to each other. It returns the script's output.
func (h *memberHost) repeat(ctx context.Context, script string) (out string) {
	GinkgoHelper()
	Eventually(ctx, func() (err error) {
		out, err = h.shell.run(ctx, script)
		return err
	}).Should(Succeed())
	return out
}

// expectKeys checks the keys and values that the host's own member returns.
func (h *memberHost) expectKeys(ctx context.Context, want string) {
	GinkgoHelper()
	Expect(h.repeat(ctx, "ETCDCTL_ENDPOINTS="+h.clientURL+` etcdctl get "" --prefix`)).To(Equal(want))
}

// openAsDocumented runs the commands that precede copying keys back, and returns the open command and the second terminal.
func openAsDocumented(ctx context.Context, u user, first userShell) (*invocation, userShell) {
	GinkgoHelper()
	steps := clusterDownSteps("Copy back keys", 2)
	must(first.run(ctx, steps[0]))
	open := u.call(strings.Fields(steps[1])[1:]...)
	second := first
	second.pasted = open.awaitEnvironment(ctx)
	return open, second
}

func keysAndValues(ctx context.Context, client *clientv3.Client) map[string]string {
	GinkgoHelper()
	pairs := map[string]string{}
	for _, kv := range must(client.Get(ctx, "", clientv3.WithPrefix())).Kvs {
		pairs[string(kv.Key)] = string(kv.Value)
	}
	return pairs
}

var _ = Describe("docs/cluster-down.md", Label("nightly"), func() {
	It("restarts the members, and then replaces one", func(ctx SpecContext) {
		hosts := startHosts(ctx)
		failed := hosts[2]
		failed.repeat(ctx, clusterDownSteps("Connect from another host", 1)[0]+" --unit none --manifest-dir none")
		failed.repeat(ctx, "etcdctl put /a 1")
		steps := clusterDownSteps("1. Restart the members", 2)
		for _, h := range hosts {
			h.kill()
		}
		for _, h := range hosts {
			h.systemctl(ctx, steps[0])
		}
		failed.repeat(ctx, steps[1])
		failed.expectKeys(ctx, "/a\n1\n")

		By("replacing a member whose WAL is gone")
		failed.kill()
		Expect(os.RemoveAll(filepath.Join(failed.dataDir, "member", "wal"))).To(Succeed())
		failed.repeat(ctx, "etcdctl put /b 2")
		steps = clusterDownSteps("2. Replace one member", 6)
		id := regexp.MustCompile(`(?m)^(\w+), started, m3,`).FindStringSubmatch(failed.repeat(ctx, steps[0]))[1]
		failed.shell.env = append(failed.shell.env, "id="+id, "name=m3", "peer_url="+failed.peerURL, "data_dir="+failed.dataDir)
		failed.systemctl(ctx, steps[1])
		failed.repeat(ctx, steps[2])
		printed := regexp.MustCompile(`(?m)^ETCD_INITIAL_CLUSTER(_STATE)?=.*$`).FindAllString(failed.repeat(ctx, steps[3]), -1)
		for _, setting := range printed {
			failed.config = append(failed.config, strings.ReplaceAll(setting, `"`, ""))
		}
		failed.systemctl(ctx, steps[4])
		failed.repeat(ctx, steps[5])
		failed.expectKeys(ctx, "/a\n1\n/b\n2\n")
		Expect(filepath.Join(failed.dataDir, "member.old-"+id, "snap", "db")).To(BeARegularFile())

		By("pasting the removal a second time")
		Expect(failed.shell.run(ctx, steps[2])).Error().To(HaveOccurred())
		Expect(filepath.Join(failed.dataDir, "member", "wal")).To(BeADirectory())
	})

	It("copies back a prefix byte for byte, and overwrites nothing", func(ctx SpecContext) {
		const prefix = "-app's routes/"
		var everyByte []byte
		for b := range 256 {
			everyByte = append(everyByte, byte(b))
		}
		want := map[string]string{
			prefix + string(everyByte):             string(everyByte),
			prefix + `") = "0" $(false) %s é\`:     "--lease=1 \n\n\"Lease\" : 0\n",
			prefix + "empty":                       "",
			prefix + "large":                       strings.Repeat(string(everyByte), 1024),
			prefix + "modified":                    "secret-value",
			prefix + "recreated":                   "old",
			"/outside the prefix, and so not back": "old",
		}
		cluster := startCluster(ctx, drill.Spec{Members: 1})
		client := cluster.client(ctx)
		cluster.put(ctx, want)
		must(client.Put(ctx, prefix+"lock", "held", clientv3.WithLease(must(client.Grant(ctx, 3600)).ID)))
		u := processUser()
		u.put("backup.db", must(os.ReadFile(cluster.snapshot(ctx))))
		for key := range keysAndValues(ctx, client) {
			if key != prefix+"modified" {
				must(client.Delete(ctx, key))
			}
		}
		newer := map[string]string{prefix + "modified": "newer", prefix + "recreated": "newer", "-app": "newer"}
		cluster.put(ctx, newer)
		delete(want, "/outside the prefix, and so not back")
		maps.Copy(want, newer)

		first := u.shell("ETCDCTL_ENDPOINTS="+cluster.endpoints(ctx)[0], "prefix="+prefix)
		open, second := openAsDocumented(ctx, u, first)
		list := must(first.run(ctx, "cat .drill/*/changed-keys.jsonl"))
		Expect(list).NotTo(ContainSubstring("secret-value"))
		Expect(regexp.MustCompile(`(?m)^\{"change":"(\w+)".*\n`).ReplaceAllString(list, "$1 ")).
			To(Equal(strings.Repeat("deleted ", 6) + "changed changed new "))

		steps := clusterDownSteps("A prefix", 2)
		must(second.run(ctx, steps[0]))
		open.closeBackup(ctx)
		Expect(must(os.Stat(filepath.Join(u.home, "etcd-keys.txt"))).Mode().Perm()).To(BeEquivalentTo(0o600))
		Expect(first.run(ctx, steps[1])).NotTo(ContainSubstring("FAILED"))
		Expect(keysAndValues(ctx, client)).To(Equal(want))

		By("running the loop again")
		revision := must(client.Get(ctx, "any")).Header.Revision
		Expect(first.run(ctx, steps[1])).NotTo(MatchRegexp("copied|FAILED"))
		Expect(must(client.Get(ctx, "any")).Header.Revision).To(Equal(revision))
	})

	It("restores the cluster", func(ctx SpecContext) {
		hosts := startHosts(ctx)
		first := hosts[0]
		first.repeat(ctx, "etcdctl put /a 1")
		backups := filepath.Dir(tempPath("backups"))
		backup := filepath.Join(backups, "monday.db")
		first.repeat(ctx, "ETCDCTL_ENDPOINTS="+first.clientURL+" etcdctl snapshot save "+shell.Path(backup))
		first.repeat(ctx, "etcdctl put /later 2")
		for _, h := range hosts[1:] {
			h.kill()
			Expect(os.RemoveAll(filepath.Join(h.dataDir, "member"))).To(Succeed())
		}

		steps := clusterDownSteps("4. Restore", 5)
		Expect(first.shell.run(ctx, strings.Replace(steps[0], "/var/backups/etcd", shell.Path(backups), 1))).To(ContainSubstring(backup))
		for _, h := range hosts {
			Expect(os.WriteFile(filepath.Join(h.shell.dir, "backup.db"), must(os.ReadFile(backup)), 0o600)).To(Succeed())
			h.systemctl(ctx, steps[1])
		}
		command := steps[2] + " --yes" // there is no terminal on which to confirm
		for _, h := range hosts {
			configured := h.shell
			configured.env = slices.Concat(h.shell.env, h.config)
			printed := must(configured.run(ctx, command))
			if h == first {
				command = strings.TrimSpace(printed) // the first restore prints the command for the other hosts
			}
		}
		for _, h := range hosts {
			h.systemctl(ctx, steps[3])
		}
		for _, h := range hosts {
			h.expectKeys(ctx, "/a\n1\n")
		}
		must(first.shell.run(ctx, steps[4]))
	})
})

var _ = Describe("docs/cluster-down.md", Label("kubernetes"), func() {
	It("copies back a namespace, and overwrites nothing", func(ctx SpecContext) {
		for _, tool := range []string{os.Getenv(envAPIServer), "kubectl", "jq"} {
			if _, err := exec.LookPath(tool); err != nil {
				needs.Missing(GinkgoT(), "kubectl, jq and "+envAPIServer)
			}
		}
		const core, apps = "/api/v1/namespaces/shop/", "/apis/apps/v1/namespaces/shop/"
		const workload = `spec: {selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}}`
		const owner = "ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: old, controller: %t}]"
		k := startKubernetes(ctx, "")
		k.create(ctx, "/api/v1/namespaces", "metadata: {name: shop, labels: {team: sales}}")
		k.create(ctx, crdPath, strings.Replace(relicCRD, "scope: Cluster", "scope: Namespaced", 1))
		k.create(ctx, "/apis/shop.example/v1/namespaces/shop/relics", "{apiVersion: shop.example/v1, kind: Relic, metadata: {name: r1}}")
		k.create(ctx, core+"secrets", "{metadata: {name: key, "+fmt.Sprintf(owner, true)+"}, data: {binary: AP8KAA==}}")
		k.create(ctx, core+"configmaps", "{metadata: {name: settings}, data: {version: old}}")
		k.create(ctx, apps+"deployments", "metadata: {name: web}\n"+workload)
		k.create(ctx, apps+"replicasets", "metadata: {name: web-1, "+fmt.Sprintf(owner, true)+"}\n"+workload)
		k.create(ctx, core+"serviceaccounts", "metadata: {name: runner}")
		k.create(ctx, core+"pods", "{metadata: {name: done}, spec: {serviceAccountName: runner, containers: [{name: job, image: job}]}}")
		must(k.Send(ctx, http.MethodPatch, core+"pods/done/status", "application/merge-patch+json", []byte(`{"status":{"phase":"Succeeded"}}`)))
		u := processUser()
		u.put("claim.yaml", []byte(`apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`))
		first := u.shell("ETCDCTL_ENDPOINTS="+k.endpoints(ctx)[0], "KUBECONFIG="+u.put("kubeconfig", must(k.Kubeconfig())), "namespace=shop")
		must(first.run(ctx, "kubectl config rename-context etcd-drill live && kubectl apply -f claim.yaml"))
		must(k.Send(ctx, http.MethodPatch, core+"persistentvolumeclaims/data", "application/merge-patch+json",
			[]byte(`{"spec":{"volumeName":"bound"}}`)))
		u.put("backup.db", must(os.ReadFile(k.snapshot(ctx))))

		By("deleting the namespace's keys, because no namespace controller runs")
		for key := range keysAndValues(ctx, k.etcd) {
			if strings.Contains(key+"/", "/shop/") {
				must(k.etcd.Delete(ctx, key))
			}
		}
		open, second := openAsDocumented(ctx, u, first)
		steps := clusterDownSteps("A Kubernetes namespace", 3)
		Expect(first.run(ctx, steps[0])).Error().To(MatchError(ContainSubstring("not connected to the backup")))
		Expect(second.run(ctx, steps[0])).To(And(ContainSubstring("left out: ReplicaSet web-1"), ContainSubstring("left out: Pod done")))
		Expect(second.run(ctx, steps[1])).Error().To(MatchError(ContainSubstring("Forbidden")), "the second terminal is read-only")
		open.closeBackup(ctx)
		must(first.run(ctx, steps[1]))
		must(first.run(ctx, steps[2]))

		get := func(arguments string) (string, error) { return first.run(ctx, "kubectl get -n shop "+arguments) }
		Expect(get("namespace shop -o jsonpath={.metadata.labels.team}")).To(Equal("sales"))
		Expect(get("secret key -o jsonpath={.data.binary}{.metadata.ownerReferences}")).To(Equal("AP8KAA=="))
		Expect(get("deployments,replicasets,relics -o name")).To(Equal("deployment.apps/web\nrelic.shop.example/r1\n"))
		must(first.run(ctx, "kubectl apply -f claim.yaml"))

		By("running the command again after an object was modified and another deleted")
		must(k.Send(ctx, http.MethodPatch, core+"configmaps/settings", "application/merge-patch+json", []byte(`{"data":{"version":"new"}}`)))
		must(k.Send(ctx, http.MethodDelete, apps+"deployments/web", "", nil))
		_, err := first.run(ctx, steps[1])
		Expect(err).To(MatchError(ContainSubstring("AlreadyExists")))
		Expect(get("configmap settings -o jsonpath={.data.version}")).To(Equal("new"))
		Expect(get("deployments -o name")).To(Equal("deployment.apps/web\n"))
	})
})

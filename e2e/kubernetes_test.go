//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"sigs.k8s.io/yaml"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/apiserver"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// envAPIServer is the environment variable with the path of the kube-apiserver binary.
const envAPIServer = "ETCD_DRILL_KUBE_APISERVER"

// kubernetesCluster is an etcd with a kube-apiserver that a spec can write to.
type kubernetesCluster struct {
	liveCluster
	*apiserver.Client
	etcd *clientv3.Client
}

// startKubernetes starts a cluster that is stopped when the spec ends. encryption is the path of an EncryptionConfiguration file,
// or empty for no encryption.
func startKubernetes(ctx context.Context, encryption string) kubernetesCluster {
	GinkgoHelper()
	k := kubernetesCluster{liveCluster: startCluster(ctx, drill.Spec{Members: 1})}
	k.etcd = k.client(ctx)
	k.Client = startAPIServer(ctx, k.endpoints(ctx), encryption)
	return k
}

// startAPIServer starts a kube-apiserver on an etcd cluster, and stops it when the spec ends.
func startAPIServer(ctx context.Context, endpoints []string, encryption string) *apiserver.Client {
	GinkgoHelper()
	dir := tempPath("apiserver")
	server := must(apiserver.Start(ctx, apiserver.Config{
		Binary: os.Getenv(envAPIServer), RunID: harness.NewRunID(), Dir: dir, Log: dir + ".log", Encryption: encryption, Writable: true,
		Etcd: apiserver.Etcd{URLs: endpoints, Prefix: apiserver.DefaultPrefix},
	}))
	DeferCleanup(server.Stop)
	Expect(server.WaitReady(ctx, apiserver.ReadyTimeout)).To(Succeed())
	Expect(apiserver.ConfigMaps{Client: server.Client}.WaitNamespace(ctx)).To(Succeed())
	return server.Client
}

// create creates an object from its YAML manifest.
func (k kubernetesCluster) create(ctx context.Context, path, object string) {
	GinkgoHelper()
	Eventually(ctx, func() error { // a custom resource is served shortly after its definition is created
		_, err := k.Send(ctx, http.MethodPost, path, "application/json", must(yaml.YAMLToJSON([]byte(object))))
		return err
	}).Should(Succeed(), object)
}

// countConnections listens on a local address and counts the connections to it. It ends the spec if the address is in use.
func countConnections(ctx context.Context, listenAddress string) (address string, connections *atomic.Int32) {
	GinkgoHelper()
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", listenAddress)
	if errors.Is(err, syscall.EADDRINUSE) {
		needs.Missing(GinkgoT(), "the free address "+listenAddress)
	}
	Expect(err).NotTo(HaveOccurred())
	DeferCleanup(listener.Close)
	connections = &atomic.Int32{}
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			connections.Add(1)
			_ = connection.Close() // only the count matters
		}
	}()
	return listener.Addr().String(), connections
}

const (
	crdPath      = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
	webhooksPath = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"

	// relicCRD defines Relic, a cluster-scoped custom resource.
	relicCRD = `
metadata: {name: relics.shop.example}
spec:
  group: shop.example
  scope: Cluster
  names: {plural: relics, singular: relic, kind: Relic}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`

	// guardWebhookFormat is a webhook that must approve every write. The format argument is its clientConfig.
	guardWebhookFormat = `
metadata: {name: guard}
webhooks:
  - name: guard.shop.example
    failurePolicy: Fail
    sideEffects: None
    admissionReviewVersions: [v1]
    clientConfig: %s
    rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: ["*"]}]`

	// truncatedConfigMap has a valid protobuf envelope, but its metadata field declares 127 bytes (0x7f) and contains only one.
	truncatedConfigMap = "k8s\x00\x0a\x0f\x0a\x02v1\x12\x09ConfigMap\x12\x03\x0a\x7f\x01"
)

var _ = Describe("Kubernetes", Label("kubernetes"), func() {
	BeforeEach(func() {
		if os.Getenv(envAPIServer) == "" {
			needs.Missing(GinkgoT(), "a kube-apiserver in "+envAPIServer)
		}
	})
	stdoutOf := func(p *invocation) string { return string(p.Out.Contents()) }

	It("reads every object of a backup", func(ctx SpecContext) {
		p := processUser().run("check", absolute(kubernetesBackup), "--kubernetes")
		p.expectExit(ctx, 0)
		// Some time after it starts, kube-apiserver deletes its predecessor's expired lease.
		Expect(stdoutOf(p)).To(MatchRegexp(`(?m)^Kubernetes\? +YES +54[34] objects can be read$`))
		p.expectNothingLeft(ctx)
	})

	It("warns about objects without a definition and a webhook without a backend, and makes no outgoing connections", func(ctx SpecContext) {
		address, connections := countConnections(ctx, "127.0.0.1:0")
		_, managers := countConnections(ctx, "127.0.0.1:10257") // the default port of a local controller manager
		k := startKubernetes(ctx, "")
		k.create(ctx, crdPath, relicCRD)
		k.create(ctx, "/apis/shop.example/v1/relics", "{apiVersion: shop.example/v1, kind: Relic, metadata: {name: r1}}")
		k.create(ctx, webhooksPath, fmt.Sprintf(guardWebhookFormat, "{service: {name: guard, namespace: shop}}"))
		urlWebhook := fmt.Sprintf(guardWebhookFormat, `{url: "https://`+address+`/"}`)
		k.create(ctx, webhooksPath, strings.Replace(urlWebhook, "{name: guard}", "{name: calls}", 1))
		must(k.etcd.Delete(ctx, "/registry/apiextensions.k8s.io/customresourcedefinitions/relics.shop.example"))

		p := processUser().run("check", k.snapshot(ctx), "--kubernetes")
		p.expectExit(ctx, 0)
		Expect(stdoutOf(p)).To(And(
			MatchRegexp(`Kubernetes\? +YES`), MatchRegexp(`Warning: .*relics\.shop\.example`),
			MatchRegexp(`Warning: Webhook guard .*every write.* shop/guard`),
		))
		Expect(connections.Load() + managers.Load()).To(BeZero())
	})

	It("reports an object that cannot be decoded", func(ctx SpecContext) {
		k := startKubernetes(ctx, "")
		must(k.etcd.Put(ctx, "/registry/configmaps/default/broken", truncatedConfigMap))
		p := processUser().run("check", k.snapshot(ctx), "--kubernetes")
		p.expectExit(ctx, 1)
		Expect(stdoutOf(p)).To(MatchRegexp(`Kubernetes\? +PARTLY +\d+ of \d+ objects can be read; configmaps/default/broken: `))
		p.expectNothingLeft(ctx)
	})

	It("asks for the encryption key, and uses it to read encrypted objects", func(ctx SpecContext) {
		key := func(fill byte) string {
			secret := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{fill}, 32))
			path := filepath.Join(filepath.Dir(tempPath("x")), "encryption.yaml")
			Expect(os.WriteFile(path, fmt.Appendf(nil, `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: k, secret: %s}]}}, {identity: {}}]}]`, secret), 0o600)).To(Succeed())
			return path
		}
		right := key('a')
		wrong := key('b')
		k := startKubernetes(ctx, right)
		k.create(ctx, "/api/v1/namespaces/default/secrets", "{metadata: {name: password}, stringData: {password: correct-horse}}")
		backup := k.snapshot(ctx)

		p := processUser().run("check", backup, "--kubernetes")
		p.expectExit(ctx, 2)
		Expect(stdoutOf(p)).To(And(ContainSubstring("secrets (aescbc)"), ContainSubstring("--encryption-provider-config")))
		p = processUser().run("check", backup, "--kubernetes", "--encryption-provider-config", right)
		p.expectExit(ctx, 0)
		p.expectNoLeak("correct-horse")
		p = processUser().run("check", backup, "--kubernetes", "--encryption-provider-config", wrong)
		p.expectExit(ctx, 1)
		Expect(stdoutOf(p)).To(ContainSubstring("secrets/default/password"))
		p.expectNothingLeft(ctx)
	})

	It("opens a backup read-only, and does not connect to nodes", func(ctx SpecContext) {
		address, connections := countConnections(ctx, "127.0.0.1:0")
		_, port, _ := net.SplitHostPort(address)
		k := startKubernetes(ctx, "")
		k.create(ctx, "/api/v1/nodes", "{metadata: {name: n1}}")
		must(k.Send(ctx, http.MethodPatch, "/api/v1/nodes/n1/status", "application/merge-patch+json", fmt.Appendf(nil,
			`{"status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":%s}}}}`, port)))

		u := processUser()
		p := u.call("open", k.snapshot(ctx))
		kubeconfigFlag := regexp.MustCompile(`--kubeconfig (\S+)`)
		Eventually(ctx, func() string { return stdoutOf(p) }).Should(MatchRegexp(kubeconfigFlag.String()))
		reader := must(kubeclient.Load(filepath.Join(u.home, kubeconfigFlag.FindStringSubmatch(stdoutOf(p))[1]), ""))
		var node struct{ Metadata struct{ Name string } }
		Expect(reader.Get(ctx, "/api/v1/nodes/n1", &node)).To(Succeed())
		Expect(node.Metadata.Name).To(Equal("n1"))
		_, err := reader.Send(ctx, http.MethodDelete, "/api/v1/nodes/n1", "", nil)
		Expect(err).To(MatchError(ContainSubstring("403")))
		Expect(reader.Get(ctx, "/api/v1/nodes/n1/proxy/pods", &node)).NotTo(Succeed())
		Expect(reader.Get(ctx, "/api/v1/componentstatuses", &node)).To(MatchError(ContainSubstring("404"))) // would connect to localhost
		Expect(connections.Load()).To(BeZero())

		p.Signal(syscall.SIGINT)
		p.expectExit(ctx, 130)
		Expect(p.processes()).To(BeEmpty())
		Expect(filepath.Dir(filepath.Join(u.home, kubeconfigFlag.FindStringSubmatch(stdoutOf(p))[1]))).NotTo(BeADirectory())
	})

	It("detects stale kube-apiserver responses after a restore without a bump", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--kubernetes", "--no-bump")
		p.expectExit(ctx, 1)
		after := p.report().APIServer.After
		Expect(after.Lost).To(ConsistOf(rehearsalConfigMaps("created")))
		Expect(after.Hidden).To(ConsistOf(rehearsalConfigMaps("deleted")))
		Expect(after.Old).To(ConsistOf(rehearsalConfigMaps("changed")))
		Expect(after.Cached).To(Equal(30))
		p.expectNothingLeft(ctx)
	})

	It("finds no difference after a restore with a bumped revision", func(ctx SpecContext) {
		p := processUser().run("rehearse", "--kubernetes")
		p.expectExit(ctx, 0)
		Expect(stdoutOf(p)).To(MatchRegexp(`Kubernetes\? +YES `))
		Expect(p.report().APIServer.After).To(And(
			HaveField("Lost", BeEmpty()), HaveField("Hidden", BeEmpty()), HaveField("Old", BeEmpty()), HaveField("Cached", 0)))
		p.expectNothingLeft(ctx)
	})
})

// rehearsalConfigMaps returns the names of the ten ConfigMaps of this kind that a rehearsal creates.
func rehearsalConfigMaps(kind string) (names []string) {
	for i := range 10 {
		names = append(names, fmt.Sprintf("configmaps default/%s-%d", kind, i+1))
	}
	return names
}

//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubetest"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/pki"
)

// serviceURL is the URL of a forwardedCluster's Service.
const serviceURL = "https://client.test.svc:443"

// forwardedCluster is an external cluster whose members are the pods of a fake Kubernetes cluster. They advertise names in that cluster,
// and their certificate covers nothing else.
type forwardedCluster struct {
	*externalCluster
	api  *kubetest.Server
	user user // has proxy variables that lead nowhere
}

func newForwardedCluster(ctx context.Context) forwardedCluster {
	GinkgoHelper()
	c := forwardedCluster{externalCluster: newExternalCluster(ctx, withClusterNames), user: newUser()}
	c.api = must(kubetest.Start(c.dir))
	DeferCleanup(c.api.Stop)
	c.api.PutService(kubetest.Service{Name: "etcd", App: "etcd", PublishNotReady: true})
	c.api.PutService(kubetest.Service{Name: "client", App: "etcd", IP: "10.1.0.1", Port: 443, TargetPort: `"client"`})
	c.putPods("first")
	c.flags = append(c.flags, "--port-forward", "--kubeconfig", c.api.Kubeconfig)
	proxy := "http://" + must(loopback.FreeAddress(ctx))
	c.user.env = append(c.user.env, "HTTPS_PROXY="+proxy, "HTTP_PROXY="+proxy)
	return c
}

// putPods creates a pod for each member. A different generation replaces the pods.
func (c forwardedCluster) putPods(generation string) {
	for i, name := range []string{"a", "b", "c"} {
		c.api.PutPod(kubetest.Pod{
			Name:      name,
			UID:       name + generation,
			App:       "etcd",
			Subdomain: "etcd",
			IP:        fmt.Sprintf("10.0.0.%d", i+1),
			Backends:  map[int]string{2379: c.addresses[name]},
		})
	}
}

func (c forwardedCluster) deletePods() {
	for _, name := range []string{"a", "b", "c"} {
		c.api.DeletePod(name)
	}
}

// withClusterNames enables TLS, and makes the members advertise names in Kubernetes. The scripts cannot verify those names.
func withClusterNames(f *externalCluster) {
	GinkgoHelper()
	authority := must(pki.NewAuthority("operator"))
	put := func(name string, data []byte) string {
		path := filepath.Join(f.dir, name)
		Expect(os.WriteFile(path, data, 0o600)).To(Succeed())
		return path
	}
	server := must(authority.Member("member", "client.test.svc", "a.etcd", "b.etcd", "c.etcd"))
	f.scheme = "https"
	f.flags = []string{"--cacert", put("ca.pem", authority.Certificate())}
	f.preamble = `advertised() { echo "https://$1.etcd:2379"; }`
	f.env = append(f.env, "ETCD_CERT_FILE="+put("server.pem", server.Certificate), "ETCD_KEY_FILE="+put("server-key.pem", server.Key),
		"ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true")
}

func (c forwardedCluster) check(args ...string) *invocation {
	return c.user.run("check", slices.Concat(args, c.flags)...)
}

var _ = Describe("--port-forward", func() {
	const selection = "Kubernetes context fake, namespace test"

	It("verifies a restore through a Service, and has no verdict without the API server", Label("command:observe"), func(ctx SpecContext) {
		c := newForwardedCluster(ctx)
		p := c.observe(ctx, c.user, serviceURL)
		c.sh(ctx, "on b snapshot save snapshot.db")
		c.deletePods()
		c.sh(ctx, "stop a b c; token=new; restore snapshot.db a b c; start a b c")
		c.putPods("second")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("on 3 of 3 members"))
		Expect(string(p.Out.Contents())).To(ContainSubstring(selection))
		Expect(string(p.Err.Contents())).To(MatchRegexp(`^.*` + selection))

		By("comparing the restored cluster with the backup")
		p = c.check(filepath.Join(c.dir, "snapshot.db"), "--restored", serviceURL)
		p.expectExit(ctx, 0)
		Expect(p.report().Notes).To(ContainElement(ContainSubstring(selection)))

		By("stopping the API server")
		p = c.observe(ctx, c.user, serviceURL)
		c.api.Stop()
		p.expectExit(ctx, 2)
		Expect(p.report().Failure).To(ContainSubstring("Kubernetes API server"))
		Expect(p.report().Outage).To(BeNil())
	})

	It("checks a snapshot in a test cluster that is reached directly", Label("nightly"), func(ctx SpecContext) {
		c := newForwardedCluster(ctx)
		c.check(serviceURL).expectExit(ctx, 0)
		c.sh(ctx, "on a snapshot save snapshot.db; put a /later")
		p := c.check(filepath.Join(c.dir, "snapshot.db"), "--against", "a.etcd:2379")
		p.expectExit(ctx, 0)
		Expect(p.report().Backup.Against.Revisions).To(BeEquivalentTo(1))
	})

	It("does not blame the test for an API server that fails during an outage", Label("nightly"), func(ctx SpecContext) {
		c := newForwardedCluster(ctx)
		gate := filepath.Join(c.dir, "gate")
		p := c.observe(ctx, c.user, serviceURL, "--", "sh", "-c", `until [ -e "$0" ]; do sleep 0.1; done; exit 1`, gate)
		c.deletePods()
		Eventually(ctx, p.Err).Should(gbytes.Say("clients cannot write"))
		c.api.Stop()
		Expect(os.WriteFile(gate, nil, 0o600)).To(Succeed())
		p.expectExit(ctx, 2)
		Expect(p.report().Failure).To(ContainSubstring("Kubernetes API server"))
	})

	It("refuses bad input before it writes", Label("nightly"), func(ctx SpecContext) {
		c := newForwardedCluster(ctx)
		expectRefusal := func(url, reason string) {
			GinkgoHelper()
			p := c.user.run("observe", append([]string{url, "--write-to-it"}, c.flags...)...)
			p.expectExit(ctx, 2)
			Expect(string(p.Err.Contents())).To(ContainSubstring(reason))
			Expect(filepath.Join(p.out, "ledger.jsonl")).NotTo(BeAnExistingFile())
		}
		expectRefusal(serviceURL+",https://typo.test.svc:2379", "has no Service typo")
		expectRefusal(c.url("a"), "not a name in the Kubernetes cluster")
		c.sh(ctx, "stop b c")
		expectRefusal(serviceURL, "no quorum")
		c.deletePods()
		expectRefusal(serviceURL, "no ready pod")
	})
})

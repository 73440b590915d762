package e2e

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gexec"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/pki"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
)

// foreign is a cluster that knows nothing of etcd-drill: the processes of shell scripts, see docs/examples/observe/cluster.sh.
type foreign struct {
	dir       string            // with the data directories
	env       []string          // of the scripts
	addresses map[string]string // by member: host and port for clients
	scheme    string
	flags     []string // of observe, for TLS
	access    harness.Access
	setup     string // script that starts the cluster
}

// newForeign starts a cluster of the members a, b and c. Those named d, x and y have addresses, too.
func newForeign(ctx context.Context, change ...func(*foreign)) *foreign {
	GinkgoHelper()
	f := &foreign{
		dir: newFolder("foreign"), scheme: "http", addresses: map[string]string{}, setup: "start a b c; put a /mine",
		env: []string{
			"PATH=" + linkedFolder() + ":" + os.Getenv("PATH"), "ETCD_UNSAFE_NO_FSYNC=true",
			"ETCDCTL_DIAL_TIMEOUT=1m", "ETCDCTL_COMMAND_TIMEOUT=1m", // a login takes seconds on a busy machine
		},
	}
	Expect(os.MkdirAll(f.dir, 0o700)).To(Succeed())
	for _, name := range []string{"a", "b", "c", "d", "x", "y"} {
		f.addresses[name] = must(loopback.FreeAddress(ctx))
	}
	for _, one := range change {
		one(f)
	}
	var lines strings.Builder
	for name := range f.addresses {
		fmt.Fprintf(&lines, "%s %s http://%s\n", name, f.url(name), must(loopback.FreeAddress(ctx)))
	}
	Expect(os.WriteFile(filepath.Join(f.dir, "addresses"), []byte(lines.String()), 0o600)).To(Succeed())
	f.sh(ctx, f.setup)
	return f
}

func (f *foreign) url(member string) string { return f.scheme + "://" + f.addresses[member] }

// urls are the client URLs of the members a, b and c.
func (f *foreign) urls() string {
	return strings.Join([]string{f.url("a"), f.url("b"), f.url("c")}, ",")
}

// script returns the shell script as it runs in the folder of the cluster.
func (f *foreign) script(text string) string {
	GinkgoHelper()
	return "cd " + f.dir + "\n. " + must(filepath.Abs("../docs/examples/observe/cluster.sh")) + "\n" + text
}

// sh runs a script to its end. The members that it starts end with the spec.
func (f *foreign) sh(ctx context.Context, text string) {
	GinkgoHelper()
	run := func(ctx context.Context, text string) {
		cmd := exec.CommandContext(ctx, "sh", "-c", f.script(text))
		cmd.Env = append(os.Environ(), f.env...)
		Eventually(ctx, must(gexec.Start(cmd, GinkgoWriter, GinkgoWriter))).Should(gexec.Exit(0), text)
	}
	DeferCleanup(func(ctx SpecContext) { run(ctx, `for pid in *.pid; do stop "${pid%.pid}"; done`) })
	run(ctx, text)
}

// dial returns a client of all members.
func (f *foreign) dial(ctx context.Context) *clientv3.Client {
	GinkgoHelper()
	client := must(clientv3.New(clientv3.Config{
		Context: ctx, Endpoints: strings.Split(f.urls(), ","), TLS: f.access.TLS,
		Username: f.access.Login.User, Password: f.access.Login.Password,
	}))
	DeferCleanup(client.Close)
	return client
}

// writeAll writes until the spec ends, as other clients do.
func (f *foreign) writeAll(ctx context.Context) {
	GinkgoHelper()
	client := f.dial(ctx)
	writing, end := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for i := 0; writing.Err() == nil; i++ {
			_, _ = client.Put(writing, fmt.Sprintf("/other/%d", i%50), fmt.Sprint(i)) // the cluster is away at times
		}
	}()
	DeferCleanup(func() { end(); <-ended })
}

// observe starts an observation, and returns when the cluster may be broken.
func (f *foreign) observe(ctx context.Context, u user, urls string, args ...string) *program {
	GinkgoHelper()
	p := u.run("observe", append(append([]string{urls, "--write-to-it"}, f.flags...), args...)...)
	Eventually(ctx, func() error {
		if code := p.ExitCode(); code >= 0 {
			return StopTrying(fmt.Sprintf("it ended with code %d: %s%s", code, p.Out.Contents(), p.Err.Contents()))
		}
		_, err := os.Stat(filepath.Join(p.out, "ready"))
		return err
	}).Should(Succeed())
	return p
}

// expectClean demands that the observer has left no key and no lease, and that the leases of others are there.
func (f *foreign) expectClean(ctx context.Context, others ...clientv3.LeaseStatus) {
	GinkgoHelper()
	client := f.dial(ctx)
	Expect(must(client.Get(ctx, "etcd-drill", clientv3.WithPrefix(), clientv3.WithKeysOnly())).Kvs).To(BeEmpty())
	Expect(must(client.Leases(ctx)).Leases).To(ConsistOf(others))
}

// withTLS has clients speak TLS.
func withTLS(f *foreign) {
	GinkgoHelper()
	authority := must(pki.NewAuthority("others"))
	put := func(name string, data []byte) string {
		path := filepath.Join(f.dir, name)
		Expect(os.WriteFile(path, data, 0o600)).To(Succeed())
		return path
	}
	var hosts []string
	for _, address := range f.addresses {
		hosts = append(hosts, netip.MustParseAddrPort(address).Addr().String())
	}
	server, client := must(authority.Member("member", hosts...)), must(authority.Client("observer"))
	ca, certificate, key := put("ca.pem", authority.Certificate()), put("client.pem", client.Certificate), put("client-key.pem", client.Key)
	f.scheme = "https"
	f.access.TLS = must(authority.ClientConfig(client))
	f.flags = []string{"--cacert", ca, "--cert", certificate, "--key", key}
	f.env = append(f.env,
		"ETCD_CERT_FILE="+put("server.pem", server.Certificate), "ETCD_KEY_FILE="+put("server-key.pem", server.Key), "ETCD_TRUSTED_CA_FILE="+ca,
		"ETCDCTL_CACERT="+ca, "ETCDCTL_CERT="+certificate, "ETCDCTL_KEY="+key)
}

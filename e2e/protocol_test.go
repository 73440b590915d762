//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/internal/etcd/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/protocol"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// caller is a test that talks to rehearse --app -.
type caller struct {
	*invocation
	input *os.File
	read  int // the number of responses that have been returned
}

// serve starts rehearse --app -, without waiting for its first line.
func (u user) serve(args ...string) *caller {
	GinkgoHelper()
	reader, writer, err := os.Pipe()
	Expect(err).NotTo(HaveOccurred())
	u.stdin = reader
	c := &caller{invocation: u.run("rehearse", append([]string{"--app", "-"}, args...)...), input: writer}
	Expect(reader.Close()).To(Succeed())
	DeferCleanup(func() { _ = writer.Close() }) // the spec may have closed it
	return c
}

func (c *caller) send(lines ...string) {
	GinkgoHelper()
	must(c.input.WriteString(strings.Join(lines, "\n") + "\n"))
}

// nextLine waits for the next line of the output.
func (c *caller) nextLine(ctx context.Context) string {
	GinkgoHelper()
	var lines [][]byte
	Eventually(ctx, func() (int, error) {
		hasExited := c.ExitCode() >= 0
		if lines = bytes.Split(c.Out.Contents(), []byte("\n")); hasExited && len(lines)-1 <= c.read {
			return 0, StopTrying(fmt.Sprintf("the command has exited: %s%s", c.Out.Contents(), c.Err.Contents()))
		}
		return len(lines) - 1, nil
	}).Should(BeNumerically(">", c.read))
	c.read++
	return string(lines[c.read-1])
}

func (c *caller) next(ctx context.Context) (response protocol.Response) {
	GinkgoHelper()
	Expect(json.Unmarshal([]byte(c.nextLine(ctx)), &response)).To(Succeed())
	return response
}

// do runs steps, which must succeed, and returns the last response.
func (c *caller) do(ctx context.Context, steps ...string) (response protocol.Response) {
	GinkgoHelper()
	for _, step := range steps {
		c.send(step)
		response = c.next(ctx)
		Expect(response.Error).To(BeEmpty(), step)
	}
	return response
}

// started returns the first line, which must be that of a running cluster.
func (c *caller) started(ctx context.Context) protocol.Response {
	GinkgoHelper()
	first := c.next(ctx)
	Expect(first.Error).To(BeEmpty())
	return first
}

// expectEnd checks the last line and the exit code, and that the cluster has been removed.
func (c *caller) expectEnd(ctx context.Context, code int, result report.Result, explanation string) {
	GinkgoHelper()
	last := c.next(ctx)
	Expect(last.Error).To(ContainSubstring(explanation))
	Expect(last.Result).To(Equal(result), last.Error)
	c.expectExit(ctx, code)
	Expect(bytes.Count(c.Out.Contents(), []byte("\n"))).To(Equal(c.read))
	Expect(c.report().Result()).To(Equal(result))
	c.expectNothingLeft(ctx)
	expectNoCopies(c.out)
}

func (c *caller) finish(ctx context.Context) {
	GinkgoHelper()
	c.send("finish")
	c.expectEnd(ctx, 0, report.Passed, "")
}

// connect returns a client of one endpoint, with the credentials of the first line.
func connect(first protocol.Response, endpoint string) *clientv3.Client {
	GinkgoHelper()
	config := clientv3.Config{Endpoints: []string{endpoint}, Username: first.User, Password: first.Password, Logger: zap.NewNop()}
	if first.CA != "" {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: first.CA, CertFile: first.Cert, KeyFile: first.Key}.ClientConfig())
	}
	client := must(clientv3.New(config))
	DeferCleanup(client.Close)
	return client
}

var _ = Describe("rehearse --app -", func() {
	It("holds the conversation in docs/protocol.md, and writes no job summary", func(ctx SpecContext) {
		u := newUser()
		summary := filepath.Join(u.home, "summary.md")
		u.env = []string{"GITHUB_ACTIONS=true", "GITHUB_STEP_SUMMARY=" + summary}
		c := u.serve("--members", "1", "--quiet")
		varying := regexp.MustCompile(`"version":"[^"]+"|127\.0\.0\.1:\d+|[\d.]+s"`)
		for _, line := range submatches(`(?m)^([<>] .*)$`, must(os.ReadFile("../docs/protocol.md"))) {
			if request, isRequest := strings.CutPrefix(line, "> "); isRequest {
				c.send(request)
			} else {
				Expect(varying.ReplaceAllString("< "+c.nextLine(ctx), "X")).To(Equal(varying.ReplaceAllString(line, "X")))
			}
		}
		c.expectExit(ctx, 0)
		Expect(c.Err.Contents()).To(BeEmpty())
		Expect(summary).NotTo(BeAnExistingFile())
		c.expectNothingLeft(ctx)
	})

	It("keeps running after mistakes, and completes pipelined steps after the input has ended", Label("nightly"), func(ctx SpecContext) {
		c := processUser().serve("--members", "1")
		mistakes := [][2]string{
			{"", "no step"}, {"kill: \xff", "UTF-8"}, {strings.Repeat("x", 1<<20), "longer than"}, {"kill: [", "YAML"},
			{"kill: m2", "impossible"}, {"heal: m1", "has no fault"}, {"restore: none", "no backup"}, {"partition: m1", ""},
			{"slow-network: m1", "Add slow-network to --fault"}, {"expire-cert: m1", "--tls"}, {"lose-node: m1", "not supported"},
			{"writes: 5", "Let your application write"}, {"app: check", "call your application"}, {"fill-quota", "quota-backend-bytes"},
		}
		for _, mistake := range mistakes {
			c.send(mistake[0])
		}
		c.send("kill: m1\r", "finish")
		Expect(c.input.Close()).To(Succeed())
		c.started(ctx)
		for _, mistake := range mistakes {
			response := c.next(ctx)
			Expect(response.Result).To(BeEmpty(), response.Error)
			Expect(response.Error).To(And(Not(BeEmpty()), ContainSubstring(mistake[1]), Not(MatchRegexp(`Spec\.|StartWorkload`))))
		}
		Expect(c.next(ctx).Members).To(ConsistOf("m1"))
		c.expectEnd(ctx, 0, report.Passed, "")
		Expect(c.report().Scenario.Steps).To(HaveLen(2), "the report has only the kill and the verification")
	})

	It("holds the application's requests from disconnect until reconnect", Label("nightly"), func(ctx SpecContext) {
		c := newUser().serve("--members", "1")
		first := c.started(ctx)
		client := connect(first, first.Endpoints["m1"])
		c.do(ctx, "disconnect: leader", "expect: quorum")
		briefly, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
		defer cancel()
		Expect(client.Get(briefly, "key")).Error().To(MatchError(context.DeadlineExceeded))
		c.do(ctx, "reconnect")
		must(client.Put(ctx, "key", "value"))
		c.finish(ctx)
	})

	DescribeTable("ends the run", func(ctx SpecContext, steps []string, code int, result report.Result, explanation string) {
		c := processUser().serve("--members", "1")
		c.started(ctx)
		c.do(ctx, steps[:len(steps)-1]...)
		c.send(steps[len(steps)-1])
		c.expectEnd(ctx, code, result, explanation)
	},
		Entry("at a missed expectation", []string{"expect: no-writes"}, 1, report.Failed, "m1 acknowledged a put"),
		Entry("with a pass if the test did nothing", Label("nightly"), []string{"finish"}, 0, report.Passed, ""),
		Entry("at a missed expectation while etcd is gone", Label("nightly"), []string{"wipe: all", "expect: writes"}, 1, report.Failed, ""),
	)

	It("explains a restore, and passes a test that ends while etcd is gone as unverified", Label("nightly"), func(ctx SpecContext) {
		c := processUser().serve("--members", "1")
		first := c.started(ctx)
		client := connect(first, first.Endpoints["m1"])
		lease := must(client.Grant(ctx, 3600)).ID
		c.do(ctx, "backup: a")
		must(client.Put(ctx, "/lock", "", clientv3.WithLease(lease)))
		Expect(c.do(ctx, "wipe: all", "restore: {name: a, bump: 100}").Notes).To(HaveExactElements(
			MatchRegexp(`\ds$`), "revision 2 before the fault, 1 in the backup, 100 after the recovery", `1 leased key vanished: "/lock"`))

		last := c.do(ctx, "wipe: all", "heal: all", "finish")
		Expect(last.Warnings).To(ContainElement(ContainSubstring("starts no member")))
		Expect(last).To(And(HaveField("Result", report.Passed), HaveField("Unverified", ContainSubstring("not verified"))))
		c.expectExit(ctx, 0)
		Expect(c.report().Result()).To(Equal(report.NoVerdict))
		Expect(c.report().Verdict.Findings).To(ConsistOf(HaveField("Text", last.Unverified)))
		c.expectNothingLeft(ctx)
	})

	Context("with --runtime auto", Label("nightly"), func() {
		serve := func(ctx context.Context, args ...string) *caller {
			GinkgoHelper()
			u := newUser()
			u.env = []string{"ETCD_DRILL_RUNTIME=auto", envEtcd + "="}
			c := u.serve(args...)
			c.started(ctx)
			return c
		}

		It("prefers local processes, which can be partitioned as containers can, and says how to get packet loss", func(ctx SpecContext) {
			c := serve(ctx)
			c.do(ctx, "partition: follower", "heal: all", "isolate: follower")
			c.send("lossy-network: m1")
			Expect(c.next(ctx)).To(And(HaveField("Error", ContainSubstring("Add lossy-network to --fault")), HaveField("Result", BeEmpty())))
			c.finish(ctx)
			Expect(c.report().Runtime).To(And(HaveField("Name", "process"), HaveField("Chosen", ContainSubstring("faster"))))
		})

		It("selects containers for a fault that local processes lack", func(ctx SpecContext) {
			requireEngine()
			c := serve(ctx, "--fault", "lossy-network")
			c.do(ctx, "lossy-network: follower")
			c.finish(ctx)
			Expect(c.report().Runtime.Name).To(Equal("docker"))
		})
	})

	It("fails at a restore that changes a value", Label("nightly"), func(ctx SpecContext) {
		dir := tempPath("etcd")
		Expect(linked().Install(filepath.Join(dir, "real"))).To(Succeed())
		etcdtest.SabotageRestore(GinkgoTB(), dir, "good-value", "evil-value")
		c := processUser().serve("--members", "1", "--etcd", dir)
		first := c.started(ctx)
		must(connect(first, first.Endpoints["m1"]).Put(ctx, "/route", "good-value"))
		c.do(ctx, "backup: a")
		c.send("restore: a")
		c.expectEnd(ctx, 1, report.Failed, `"/route"`)
	})

	It("gives working endpoints and credentials after the members have changed", Label("nightly"), func(ctx SpecContext) {
		c := newUser().serve("--members", "1", "--auth")
		first := c.started(ctx)
		must(connect(first, first.Endpoints["m1"]).Put(ctx, "key", "value"))
		for _, change := range [][]string{{"add: m2", "m1", "m2"}, {"backup: a", "m1", "m2"}, {"restore: {name: a, members: m5}", "m5"}} {
			endpoints := c.do(ctx, change[0]).Endpoints
			Expect(endpoints).To(HaveLen(len(change) - 1))
			for _, name := range change[1:] {
				Expect(must(connect(first, endpoints[name]).Get(ctx, "key")).Kvs).To(HaveLen(1))
			}
		}
		c.finish(ctx)
	})

	It("serves four tests at once, which share a working directory and an empty cache", Label("nightly"), func(ctx SpecContext) {
		u := newUser()
		if suite.etcd == "" { // a different etcd would have to be built again
			u.env = []string{"ETCD_DRILL_CACHE_DIR=" + tempPath("cache")}
		}
		callers := []*caller{u.serve("--members", "1"), u.serve("--members", "1"), u.serve("--members", "1"), u.serve("--members", "1")}
		var clients []*clientv3.Client
		for i, c := range callers {
			first := c.started(ctx)
			clients = append(clients, connect(first, first.Endpoints["m1"]))
			must(clients[i].Put(ctx, fmt.Sprint("key-", i), "value"))
		}
		for _, c := range callers {
			c.send("backup: a", "wipe: all", "restore: a")
		}
		for i, c := range callers {
			for range 3 {
				Expect(c.next(ctx).Error).To(BeEmpty())
			}
			keys := must(clients[i].Get(ctx, "", clientv3.WithPrefix())).Kvs
			Expect(keys).To(ConsistOf(HaveField("Key", BeEquivalentTo(fmt.Sprint("key-", i)))))
			c.finish(ctx)
		}
	})

	DescribeTable("reports a usage error as its only line", func(ctx SpecContext, flags, explanation string) {
		c := processUser().serve(strings.Fields(flags)...)
		only := c.next(ctx)
		Expect(only).To(And(HaveField("Protocol", 1), HaveField("Result", report.NoVerdict)))
		Expect(only.Error).To(ContainSubstring(explanation))
		c.expectExit(ctx, 64)
		Expect(c.out).NotTo(BeAnExistingFile())
	},
		Entry(nil, "--lose all", "--app - cannot be used with --lose"),
		Entry(nil, "--dry-run", "--app - cannot be used with --dry-run"),
		Entry(nil, "-w json", "--app - cannot be used with --write-out"),
		Entry(nil, "--membres 1", "unknown flag"),
		Entry(nil, "--members 0", "cannot run 0 members"),
		Entry(nil, "--fault kil", `unknown fault "kil"`),
		Entry(nil, "--runtime kube", "Kubernetes"),
	)
})

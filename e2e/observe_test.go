//go:build e2e

package e2e

import (
	"net"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
)

// correctRestore is a script that saves a snapshot and restores all members from it with a new token.
const correctRestore = "on b snapshot save snapshot.db; stop a b c; token=new; restore snapshot.db a b c; start a b c"

var _ = Describe("observe", func() {
	It("verifies an external restore while other clients write, and cleans up", Label("command:observe"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		f.writeInBackground(ctx)
		u := newUser()
		p := f.observe(ctx, u, f.urls())
		f.sh(ctx, correctRestore)
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`\nPASSED\nWould it come back\? +YES +\d+ keys on 3 of 3 members, checksums match\n`))
		f.expectClean(ctx)
		again := u.call("report", p.out)
		again.expectExit(ctx, 0)
		Expect(string(again.Err.Contents())).To(ContainSubstring("verdict from the evidence: intact, same as the stored verdict"))
	})

	It("removes its own keys after Ctrl-C, as well as the keys of a killed observer", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		u := newUser()
		f.observe(ctx, u, f.urls()).Kill().Wait(specTimeout)
		client := f.dial(ctx)
		Expect(must(client.Get(ctx, "etcd-drill/observe/", clientv3.WithPrefix(), clientv3.WithCountOnly())).Count).To(BeNumerically(">", 50))
		otherLease := must(client.Grant(ctx, 3600))
		f.observe(ctx, u, f.urls()).Interrupt().Wait(specTimeout)
		f.expectClean(ctx, clientv3.LeaseStatus{ID: otherLease.ID})
		Expect(must(client.Get(ctx, "/mine")).Kvs).To(HaveLen(1), "other clients' keys should be kept")
	})

	It("finds the cluster at new addresses and with a different size", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observe(ctx, newUser(), f.urls(), "--after", f.url("d"))
		f.sh(ctx, "on a snapshot save snapshot.db; stop a b c; members=d token=new; restore snapshot.db d; start d")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("on 1 of 1 members"))
	})

	It("has no verdict if the cluster stays up and nothing responds at the new addresses", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observe(ctx, newUser(), f.urls(), "--after", f.url("d"), "--timeout", "45s")
		p.expectExit(ctx, 2)
		Expect(p.report().Failure).To(ContainSubstring("no outage"))
	})

	It("finds the members behind the address of a Service", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observe(ctx, newUser(), balancer(ctx, []string{f.url("a"), f.url("b"), f.url("c")}))
		f.sh(ctx, "stop a b c; start a b c")
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("on 3 of 3 members"))
	})

	DescribeTable("works over TLS with a login", Label("nightly"), func(ctx SpecContext, script string, after ...string) {
		f := newExternalCluster(ctx, withTLS)
		f.sh(ctx, "on a user add root:secret-word; on a auth enable")
		f.access.Login = harness.Login{User: "root", Password: "secret-word"}
		f.env = append(f.env, "ETCDCTL_USER=root:secret-word")
		f.flags = append(f.flags, "--user", "root:secret-word")
		for _, member := range after {
			f.flags = append(f.flags, "--after", f.url(member))
		}
		p := f.observe(ctx, newUser(), f.urls())
		f.sh(ctx, script)
		p.expectExit(ctx, 0)
		p.expectNoLeak("secret-word")
		f.expectClean(ctx)
	},
		Entry("if all members recover", correctRestore),
		Entry("if a login waits for a member that stays down",
			"on a snapshot save snapshot.db; stop a b c; members=c token=new; restore snapshot.db c; start c", "c"),
	)

	It("writes no workload key to a cluster that is restored immediately under its old ID", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		f.sh(ctx, "stop a b c; rm -r *.etcd; members=a; start a; put a /mine")
		p := f.observe(ctx, newUser(), f.url("a"))
		f.sh(ctx, `members=a; on a snapshot save snapshot.db; mkdir new; cp addresses new; (cd new; restore ../snapshot.db a)
			stop a; rm -r a.etcd; mv new/a.etcd .; export ETCD_HEARTBEAT_INTERVAL=5 ETCD_ELECTION_TIMEOUT=25; start a`)
		p.expectExit(ctx, 0)
		prefix := "etcd-drill/observe/" + p.report().RunID + "/"
		first := <-f.dial(ctx).Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(p.report().Verdict.RestorePoint+1))
		Expect(string(first.Events[0].Kv.Key)).To(HaveSuffix(readiness.CanaryKey(p.report().RunID)))
	})

	It("keeps waiting after an outage from which the cluster recovers by itself", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		p := f.observe(ctx, newUser(), f.urls())
		f.sh(ctx, `kill -STOP $(cat a.pid b.pid)`)
		Eventually(ctx, p.Err).Should(gbytes.Say("clients cannot write"))
		f.sh(ctx, `kill -CONT $(cat a.pid b.pid)`)
		Eventually(ctx, p.Err).Should(gbytes.Say("same cluster.*still waiting"))
		// Wait for writes after the snapshot, so that the restore is certain to lose some.
		f.sh(ctx, `on b snapshot save snapshot.db; on b watch --prefix "" | head -n 60 >/dev/null
stop a b c; token=new; restore snapshot.db a b c; start a b c`)
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(MatchRegexp(`(?s)acknowledged in the last.*Warning: no client could write for \d+s starting at`))
	})

	It("does not mistake its own network outage for a cluster outage", Label("nightly"), func(ctx SpecContext) {
		f := newExternalCluster(ctx)
		members := []string{"a", "b", "c"}
		var proxies []*tcpproxy.Proxy
		var urls []string
		for _, member := range members {
			listener := must(net.Listen("tcp", must(loopback.FreeAddress(ctx))))
			proxies = append(proxies, tcpproxy.Start(listener, f.addresses[member]))
			urls = append(urls, "http://"+listener.Addr().String())
		}
		disconnect := func(during func()) {
			for _, r := range proxies {
				Expect(r.Close()).To(Succeed())
			}
			outage := time.After(10 * time.Second)
			during()
			<-outage
			for i, member := range members {
				proxies[i] = tcpproxy.Start(must(net.Listen("tcp", strings.TrimPrefix(urls[i], "http://"))), f.addresses[member])
			}
		}
		DeferCleanup(func() {
			for _, r := range proxies {
				Expect(r.Close()).To(Succeed())
			}
		})
		p := f.observe(ctx, newUser(), strings.Join(urls, ","))
		disconnect(func() {})
		Consistently(ctx, p.ExitCode, 5*time.Second).Should(Equal(-1), "observe should keep waiting")
		f.sh(ctx, "on a snapshot save snapshot.db")
		disconnect(func() { f.sh(ctx, "stop a b c; token=new; restore snapshot.db a b c; start a b c") })
		p.expectExit(ctx, 0)
		Expect(string(p.Out.Contents())).To(ContainSubstring("on 3 of 3 members, checksums match"))
	})
})

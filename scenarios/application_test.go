package scenarios_test

import (
	"context"
	"sync/atomic"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/docs/examples/myapp"
	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness/host"
)

// skipOnKubernetes skips a spec with its own clients if the members are pods.
func skipOnKubernetes() {
	if suite.Choice == host.Kube {
		Skip("an application cannot be tested with members on Kubernetes")
	}
}

// connect returns a stock client, which is closed when the spec ends.
func connect(etcd *drilltest.Cluster) *clientv3.Client {
	GinkgoHelper()
	config := etcd.Config()
	config.Logger = zap.NewNop()
	client := must(clientv3.New(config))
	DeferCleanup(func() { _ = client.Close() })
	return client
}

var _ = Describe("an application keeps running during a restore", func() {
	BeforeEach(skipOnKubernetes)

	It("survives a restore", func() {
		etcd := drilltest.Start(GinkgoTB(), drill.DefaultSpec())
		app := myapp.Start(etcd.Config()) // stays valid across a restore
		defer app.Stop()
		Expect(app.SetRoute("old")).To(Succeed())
		backup := etcd.Backup()
		Expect(app.SetRoute("lost")).To(Succeed())
		Eventually(app.Route, "1m").Should(Equal("lost"))
		etcd.Inject(faults.Kill(faults.All))
		etcd.Restore(backup) // fails unless the keyspace is intact and the cluster ID is new
		Eventually(app.Route, "1m").Should(Equal("old"))
	})

	It("has a stale cache without the revision bump", func(ctx SpecContext) {
		etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), drill.DefaultSpec())
		app := myapp.Start(etcd.Config())
		defer app.Stop()
		Expect(app.SetRoute("old")).To(Succeed())
		backup := etcd.Backup()
		Expect(app.SetRoute("lost")).To(Succeed())
		Eventually(ctx, app.Route).Should(Equal("lost"))

		etcd.Inject(faults.Kill(faults.All))
		etcd.RestoreWithoutBump(backup)

		client := connect(etcd)
		must(client.Put(ctx, "/myapp/first", "missed"))
		must(client.Put(ctx, "/myapp/second", "seen"))
		Eventually(ctx, app.Get).WithArguments("second").Should(Equal("seen"), "the watch should resume")
		Expect(app.Route()).To(Equal("lost"))
		Expect(app.Get("first")).To(BeEmpty(), "the first write reuses the revision of the lost one, unless the fixture has used it up")
	})

	It("has two leaders, unless the leader watches its own key", Label("containers", "nightly"), func(ctx SpecContext) {
		etcd := drilltest.Start(drilltest.WithContext(ctx, GinkgoTB()), drill.DefaultSpec())
		trusting := newCandidate(etcd, "/trusting")
		watchful := newCandidate(etcd, "/watchful")
		backup := etcd.Backup() // has their leases, but not their keys
		trusting.campaign(ctx)
		watchful.campaign(ctx)
		go watchful.watchOwnKey()

		etcd.Inject(faults.Kill(faults.All))
		etcd.Restore(backup)

		newCandidate(etcd, "/trusting").campaign(ctx)
		newCandidate(etcd, "/watchful").campaign(ctx)
		Eventually(ctx, watchful.leads).Should(BeFalse())
		must(trusting.session.Client().KeepAliveOnce(ctx, trusting.session.Lease())) // so its session will not expire either
		Expect(trusting.leads()).To(BeTrue())
	})
})

// candidate takes part in an election of etcd's concurrency package.
type candidate struct {
	session  *concurrency.Session
	election *concurrency.Election
	elected  atomic.Bool
}

func newCandidate(etcd *drilltest.Cluster, prefix string) *candidate {
	GinkgoHelper()
	session := must(concurrency.NewSession(connect(etcd), concurrency.WithTTL(int(timeout.Seconds()))))
	return &candidate{session: session, election: concurrency.NewElection(session, prefix)}
}

// campaign returns when the candidate has been elected.
func (c *candidate) campaign(ctx context.Context) {
	GinkgoHelper()
	Expect(c.election.Campaign(ctx, "leader")).To(Succeed())
	c.elected.Store(true)
}

// leads reports whether the candidate believes that it is the leader.
func (c *candidate) leads() bool {
	select {
	case <-c.session.Done():
		return false
	default:
		return c.elected.Load()
	}
}

// watchOwnKey steps down when the candidate's key is gone. It reads the key again whenever etcd cancels the watch.
func (c *candidate) watchOwnKey() {
	client := c.session.Client()
	for ctx := client.Ctx(); ctx.Err() == nil; {
		current, err := client.Get(ctx, c.election.Key())
		if err != nil {
			continue
		}
		if len(current.Kvs) == 0 {
			c.elected.Store(false)
			return
		}
		watchCtx, cancel := context.WithCancel(ctx)
		<-client.Watch(watchCtx, c.election.Key(), clientv3.WithRev(current.Header.Revision+1))
		cancel()
	}
}

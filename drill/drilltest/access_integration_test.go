package drilltest_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"os"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/faults"
)

func TestAClientIsDisconnectedUntilItIsReconnected(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := drill.DefaultSpec()
	spec.TLS = true
	etcd, client, _ := startSingle(t, spec)
	g.Expect(etcd.Endpoint("m1")).To(gomega.Equal(etcd.Config().Endpoints[0]))
	ca, cert, key := etcd.CertificateFiles()
	g.Expect(ca).To(gomega.BeARegularFile())
	g.Expect(tls.LoadX509KeyPair(cert, key)).Error().NotTo(gomega.HaveOccurred())
	requireFailure(t, "m1 to m1", func() { etcd.Disconnect("m2") })

	etcd.Disconnect("m1")
	etcd.Inject(faults.Kill(faults.All))
	etcd.Heal()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	g.Expect(client.Get(ctx, "k")).Error().To(gomega.MatchError(context.DeadlineExceeded))
	etcd.Reconnect()
	g.Expect(client.Get(t.Context(), "k")).Error().NotTo(gomega.HaveOccurred())
}

func TestADisconnectedWatchGetsItsEventsLater(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd, client, _ := startSingle(t, drill.DefaultSpec())
	events := client.Watch(t.Context(), "k", clientv3.WithCreatedNotify(), clientv3.WithFilterPut())
	<-events
	value(client.Put(t.Context(), "k", "v", clientv3.WithLease(value(client.Grant(t.Context(), 3)).ID)))
	etcd.Do("disconnect: m1")
	g.Consistently(events, "5s").ShouldNot(gomega.Receive(), "the lease's expiry must not reach the application")
	etcd.Do("reconnect")
	g.Expect((<-events).Events).To(gomega.HaveLen(1))
}

func TestAuthenticationThatTheTestEnablesIsExplained(t *testing.T) {
	etcd, client, _ := startSingle(t, drill.DefaultSpec())
	value(client.UserAdd(t.Context(), "root", "secret"))
	value(client.UserGrantRole(t.Context(), "root", "root"))
	value(client.AuthEnable(t.Context()))
	requireFailure(t, "Set Spec.Auth", func() { etcd.Backup() })
}

func TestPasswordsAreCheapToCheckUnlessTheUserSetsTheCost(t *testing.T) {
	for flags, hashPrefix := range map[string]string{"": "$2a$04$", "bcrypt-cost=5": "$2a$05$"} {
		t.Run(flags, func(t *testing.T) {
			spec := smallSpec(t)
			spec.Members = 1
			spec.Auth = true
			spec.EtcdFlags = flags
			etcd := drilltest.Start(t, spec)
			if backup := value(os.ReadFile(etcd.Backup().Path)); !bytes.Contains(backup, []byte(hashPrefix)) {
				t.Errorf("the backup has no hash that starts with %s", hashPrefix)
			}
		})
	}
}

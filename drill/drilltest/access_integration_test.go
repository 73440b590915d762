//go:build integration

package drilltest_test

import (
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/drill"
)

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

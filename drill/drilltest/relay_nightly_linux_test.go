//go:build integration && nightly

package drilltest_test

import (
	"os"
	"testing"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/sys/goroutines"
)

func TestAClientSeesTheSameAfterEveryOtherStep(t *testing.T) {
	cases := []relayCase{
		{name: "isolate", fault: "isolate", fresh: unreachable, open: silent, recovery: "heal: all"},
		{name: "wipe", steps: []string{"backup: b", "wipe: m1"}, fresh: refused, open: closed, recovery: "restore: b"},
		{name: "stop", fresh: refused, open: closed, recovery: "heal: all"},
		{name: "crash-loop", fresh: refused, open: closed, recovery: "heal: all"},
		{name: "damage-log", members: 3, fresh: refused, open: closed},
		{name: "restart", fresh: responds, open: closed},
		{name: "remove", members: 3, fresh: refused, open: closed},
		{name: "replace", members: 3, fresh: responds, open: closed},
		{name: "partition", fault: "partition", members: 3, fresh: responds, open: responds},
		{name: "slow-network", fault: "slow-network", members: 3, fresh: responds, open: responds},
		{name: "expire-cert", fault: "expire-cert", members: 3, tls: true, fresh: closed, open: closed, recovery: "heal: all"},
		{name: "paused and killed", steps: []string{"pause: m1", "kill: m1"}, fresh: refused, open: closed, recovery: "heal: all"},
		{name: "isolated and killed", steps: []string{"isolate: m1", "kill: m1"}, fault: "isolate", fresh: refused, open: closed},
		{name: "hang-disk", fault: "hang-disk", needsFUSE: true, members: 3, fresh: responds, open: responds},
		{name: "fail-disk", fault: "fail-disk", needsFUSE: true, members: 3, fresh: refused, open: closed, recovery: "heal: all"},
		{name: "lose-power", fault: "lose-power", needsFUSE: true, fresh: refused, open: closed, recovery: "heal: all"},
	}
	if os.Getenv("ETCD_DRILL_RUNTIME") == "docker" {
		cases = append(cases, relayCase{name: "lossy-network", fault: "lossy-network", members: 3, fresh: responds, open: responds})
	}
	testRelay(t, cases)
}

func TestTheRelayFollowsAMemberWithoutAStep(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd, _, _ := startSingle(t, drill.DefaultSpec())
	client := connect(t, etcd, etcd.Endpoint("m1"))
	m := etcd.Member("m1")

	value(m.Kill(t.Context()))
	g.Expect(client.requestFresh(refused)).To(gomega.Equal(refused))
	g.Expect(m.Start(t.Context())).To(gomega.Succeed())
	g.Expect(client.requestFresh(responds)).To(gomega.Equal(responds), "a connection must wait for a member that is starting")

	g.Expect(m.Signal(t.Context(), goroutines.Signal)).To(gomega.Succeed()) // the process exits as it does after a panic
	g.Eventually(client.requestFresh, "1m").WithArguments(refused).Should(gomega.Equal(refused))
}

func TestADisconnectedClientDoesNotSeeItsMemberDie(t *testing.T) {
	g := gomega.NewWithT(t)
	etcd, _, _ := startSingle(t, drill.DefaultSpec())
	client := connect(t, etcd, etcd.Endpoint("m1"))
	etcd.Do("disconnect: m1")
	etcd.Do("kill: m1")
	g.Expect(client.requestFresh(unreachable)).To(gomega.Equal(unreachable))
	g.Expect(request(client.open, silent)).To(gomega.Equal(silent))
	etcd.Do("reconnect")
	g.Expect(client.requestFresh(refused)).To(gomega.Equal(refused))
	g.Expect(request(client.open, closed)).To(gomega.Equal(closed))
}

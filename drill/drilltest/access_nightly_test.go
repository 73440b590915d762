//go:build integration && nightly

package drilltest_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"os"
	"testing"
	"time"

	"github.com/onsi/gomega"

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

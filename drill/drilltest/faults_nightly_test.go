//go:build integration && nightly

package drilltest_test

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// watchedHeal is a custom fault that calls a function before it is healed.
type watchedHeal struct {
	faults.Injury
	beforeHeal func(context.Context) error
}

func (w watchedHeal) Heal(ctx context.Context, v faults.Victim) error {
	if err := w.beforeHeal(ctx); err != nil {
		return err
	}
	return w.Injury.Heal(ctx, v)
}

func TestAnApplicationHasOverlappingAndCustomFaults(t *testing.T) {
	g := gomega.NewWithT(t)
	spec := smallSpec(t)
	spec.Fault = "partition"
	etcd := drilltest.Start(t, spec)
	client := value(clientv3.New(clientv3.Config{Endpoints: []string{etcd.Endpoint("m3")}, Logger: zap.NewNop()}))
	defer client.Close() //nolint:errcheck // the test has ended
	write := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		_, err := client.Put(ctx, "k", "v")
		return err
	}

	etcd.Do("move-leader: m3")
	etcd.Inject(faults.New(watchedHeal{Injury: faults.Pause(faults.All).Injury(), beforeHeal: write}, faults.Members("m1")))
	g.Expect(etcd).To(matchers.HaveKeptQuorum())
	etcd.Heal() // fails if the client of m3 is held

	etcd.Inject(faults.Kill(faults.Members("m1")))
	etcd.Inject(faults.Partition(1, 1))
	g.Expect(etcd).To(matchers.HaveLostQuorum())
	g.Expect(etcd.Outage().Victims).To(gomega.HaveLen(2))
	etcd.Heal()

	etcd.Do("add: m4")
	added := value(clientv3.New(clientv3.Config{Endpoints: []string{etcd.Endpoint("m4")}, Logger: zap.NewNop()}))
	defer added.Close() //nolint:errcheck // the test has ended
	g.Expect(value(added.Get(t.Context(), "k")).Count).To(gomega.BeEquivalentTo(1))
	result := etcd.Finish()
	g.Expect(result.Result()).To(gomega.Equal(report.Passed))
	g.Expect(result.Verdict.Compared.Members).To(gomega.Equal(4))
	g.Expect(result.Scenario.Recoveries()).To(gomega.HaveLen(1))
}

func TestAnApplicationRestoresAForeignBackupAndEndsInAnOutage(t *testing.T) {
	other, otherClient, _ := startSingle(t, drill.DefaultSpec())
	value(otherClient.Put(t.Context(), "from", "other"))
	etcd, client, _ := startSingle(t, drill.DefaultSpec())
	etcd.Restore(other.Backup())
	gomega.NewWithT(t).Expect(value(client.Get(t.Context(), "from")).Count).To(gomega.BeEquivalentTo(1))
	etcd.Inject(faults.Wipe(faults.All))
}

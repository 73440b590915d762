package scenarios_test

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	. "github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/recovery"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
	"github.com/etcd-drill/etcd-drill/recovery/offline"
)

// All members are down, and the disks of two have damaged their databases. Nobody knows which.
var _ = Describe("databases damaged", Label("etcd", "disaster:databases-damaged", "via:db", "size:3"), func() {
	It("in a page: the whole database is found and restored", Label("short"), func(ctx SpecContext) {
		l := loseDatabases(ctx, faults.Damage(faults.Quorum))
		l.source = must(l.CopyDB(ctx, l.down, l.outage))
		Expect(l.outage.Victims).NotTo(ContainElement(l.source.Member))
		for _, name := range l.outage.Victims {
			_, err := databaseOf(ctx, must(l.old.Member(name)))
			Expect(recovery.ProvedBad(err)).To(BeTrue(), "the database of %s: %v", name, err)
		}
		plan := must(l.Plan(l.source, l.down, identity.FreshToken()))
		Expect(must(l.Verify(ctx, l.proof(plan, must(l.Restore(ctx, plan)))))).To(BeIntact())
	})

	It("in a value: none is recommended, and a restore from a damaged one fails with the name of the key", func(ctx SpecContext) {
		l := loseDatabases(ctx, faults.DamageValues(faults.Quorum))
		_, err := l.CopyDB(ctx, l.down, l.outage)
		var different *collect.DifferentError
		Expect(errors.As(err, &different)).To(BeTrue(), "%v", err)
		Expect(different[:]).To(ContainElement(BeElementOf(l.outage.Victims)))

		l.source = must(databaseOf(ctx, must(l.old.Member(l.outage.Victims[0]))))
		plan := must(l.Plan(l.source, l.down, identity.FreshToken()))
		verdict := must(l.Verify(ctx, l.proof(plan, must(l.Restore(ctx, plan)))))
		Expect(verdict).To(BeDamaged(WithFinding(drill.Changed, "")))
		Expect(verdict.Findings).To(HaveLen(1))
		Expect(verdict.Findings[0].Key).NotTo(BeEmpty())
	})

	const lives = 5 * time.Minute // ends the spec if a member starts on a damaged log
	It("not at all, but the logs are: their members do not start, and a database is restored", SpecTimeout(lives), func(ctx SpecContext) {
		l := loseDatabases(ctx, faults.DamageLog(faults.Quorum))
		for _, name := range l.outage.Victims {
			m := must(l.old.Member(name))
			Expect(m.Start(ctx)).To(Succeed())
			Expect(must(m.Wait(ctx)).Code).NotTo(BeZero())
			Expect(m.Said(ctx, "discovery failed")).NotTo(BeEmpty()) // due to a checksum, or a record that cannot be read
		}
		l.source = must(l.CopyDB(ctx, l.down, l.outage))
		plan := must(l.Plan(l.source, l.down, identity.FreshToken()))
		Expect(must(l.Verify(ctx, l.proof(plan, must(l.Restore(ctx, plan)))))).To(BeIntact())
	})
})

// loseDatabases injects the fault into a cluster of 3 with a load, and stops the members that it has spared.
func loseDatabases(ctx SpecContext, fault faults.Fault) *lost {
	GinkgoHelper()
	l := &lost{Drill: rehearse(ctx, drill.Spec{
		Members: 3, Fault: fault.Name(), Lose: fault.Target(), Source: recovery.DBCopy, Backup: drill.After,
	})}
	l.old = must(l.Start(ctx))
	load := must(l.StartLoad(ctx, l.old, drill.Mixed))
	Expect(load.AwaitFilled(ctx)).To(Succeed())
	l.outage = must(l.Inject(ctx, l.old, fault))
	Expect(l.outage).To(HaveLostQuorum())
	l.written = must(load.Stop(ctx))
	l.down = must(l.StopAll(ctx, l.outage))
	return l
}

// databaseOf copies the database of a member that is down, and checks it.
func databaseOf(ctx context.Context, m *harness.Member) (recovery.Source, error) {
	GinkgoHelper()
	path := filepath.Join(GinkgoT().TempDir(), m.Name()+".db")
	Expect(fetch.Copy(ctx, m.Disk(), path)).To(Succeed())
	return offline.Check(ctx, suite.worker(), recovery.DBCopy, path)
}

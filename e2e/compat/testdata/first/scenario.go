// Package first contains code written against the first release: a scenario, a backup test and a fault. It is compiled but never run.
package first

import (
	"context"

	"github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/matchers"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// loseQuorum restores a snapshot of the survivor.
func loseQuorum(ctx context.Context, g gomega.Gomega, d *drill.Drill) {
	must := func(err error) { g.Expect(err).NotTo(gomega.HaveOccurred()) }
	cluster, err := d.Start(ctx)
	must(err)
	load, err := d.StartLoad(ctx, cluster, drill.Mixed)
	must(err)
	must(load.AwaitFilled(ctx))
	outage, err := d.Strike(ctx, cluster, shutDownQuorum())
	must(err)
	g.Expect(outage).To(matchers.HaveLostQuorum())

	var proof drill.Proof
	proof.Outage = outage
	proof.Source, err = d.Rescue(ctx, outage)
	must(err)
	proof.Book, err = load.Stop(ctx)
	must(err)
	proof.Down, err = d.StopAll(ctx, outage)
	must(err)
	proof.Plan, err = d.Plan(proof.Source, proof.Down, identity.FreshToken())
	must(err)
	proof.Reborn, err = d.Restore(ctx, proof.Plan)
	must(err)
	verdict, err := d.Verify(ctx, proof)
	must(err)
	g.Expect(verdict).To(matchers.BeIntact())
}

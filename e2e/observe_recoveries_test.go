//go:build e2e

package e2e

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

// These specs guard against false alarms: every kind of correct recovery must pass through every kind of address.
var _ = Describe("observe passes a correct recovery", Label("nightly"), func() { declareObservedRecoveries(true) })

// declareObservedRecoveries declares either the sample, which has every recovery once and every topology, or all other combinations.
func declareObservedRecoveries(sample bool) {
	const bump = `flags="--bump-revision 1000000000 --mark-compacted"; `
	recoveries := []struct {
		name     string
		script   string
		lossless bool
	}{
		{name: "restore of all members", script: correctRestore},
		{
			name:   "restore with a bump from a survivor",
			script: "stop a b; on c snapshot save snapshot.db; stop c; token=new; " + bump + "restore snapshot.db a b c; start a b c",
		},
		{
			name:   "restore of one member that the others join",
			script: "on a snapshot save snapshot.db; stop a b c; members=a token=new; " + bump + "restore snapshot.db a; start a; join b c",
		},
		{
			name:   "forced new cluster",
			script: "stop b c a; members=a; (export ETCD_FORCE_NEW_CLUSTER=true; start a); join b c",
		},
		{name: "restart of all members", script: "stop a b c; start a b c", lossless: true},
		{name: "replacement of one member", script: "stop c; remove c; join c", lossless: true},
		{name: "rolling restart", script: `for next in a b c; do stop $next; start $next; put $next /mine; done`, lossless: true},
	}
	topologies := []struct {
		name    string
		changes []func(*externalCluster)
		urls    func(context.Context, *externalCluster) string
	}{
		{name: "at the members' URLs", urls: func(_ context.Context, f *externalCluster) string { return f.urls() }},
		{name: "through a Service", urls: func(ctx context.Context, f *externalCluster) string { return f.service(ctx, "a", "b", "c") }},
		{
			name:    "through forwarded ports",
			changes: []func(*externalCluster){withUnreachableURLs},
			urls:    func(ctx context.Context, f *externalCluster) string { return f.forwards(ctx) },
		},
	}
	for t, topology := range topologies {
		for r, recovery := range recoveries {
			if (r/2%len(topologies) == t) != sample {
				continue
			}
			It(topology.name+": "+recovery.name, func(ctx SpecContext) {
				f := newExternalCluster(ctx, topology.changes...)
				p := f.observeCommand(topology.urls(ctx, f), recovery.script)
				p.expectExit(ctx, 0)
				r := p.report()
				Expect(r.Verdict.Compared.Members).To(Equal(3))
				if recovery.lossless {
					Expect(r.Runbook.WentOn).To(BeTrue())
					Expect(string(p.Out.Contents())).To(ContainSubstring("\nPASSED without a restore\n"))
					Expect(r.Verdict.Loss.Writes).To(BeZero())
				}
				f.expectClean(ctx)
			})
		}
	}
}

package drill

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/collect/external"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// spec.Required declares a run's checks before it starts. This file adds what only the run can know: the subjects, and further waivers.

// requiredForApplicationTest returns the checks of a whole Go test with the user's application. Each history declares its own too.
func requiredForApplicationTest() verify.Required {
	return verify.Required{}.With(verify.CheckCrashTest).Waive(verify.OwnWorkload, verify.CheckCrashTest)
}

// forMembers returns the required checks with the cluster's members as the subjects of those that apply to each member.
func forMembers(required verify.Required, cluster *harness.Cluster) verify.Required {
	return required.For(namesOf(cluster), verify.MemberChecks()...)
}

func namesOf(cluster *harness.Cluster) (names []string) {
	for _, m := range cluster.Members() {
		names = append(names, m.Name())
	}
	return names
}

// forRecovery returns the required checks for a restored cluster. A runbook or a program may bump the revision or keep watches open
// although the spec does not say so.
func forRecovery(required verify.Required, r Recovery) verify.Required {
	if r.Plan.BumpRevision > 0 {
		required = required.With(verify.CheckBump)
	}
	if r.own != nil {
		required = required.With(verify.CheckOwnCode)
	}
	if r.Watching != nil {
		required = required.With(verify.CheckWatch).AtLeast(int64(r.Watching.clients.Len()), verify.CheckWatch)
	}
	return forMembers(required, r.Restored.Cluster)
}

// forRunningCluster returns the required checks with the voting members of the user's running cluster as subjects. A backup of a degraded
// cluster can still pass, but a member that responded when the snapshot was saved must also return its hash.
func forRunningCluster(required verify.Required, origin *external.Cluster, hashes []verify.MemberHash) verify.Required {
	if !origin.HasVoter() {
		required = required.Waive(verify.MemberUnavailable, verify.CheckRunningCluster)
	}
	var names []string
	for _, m := range origin.Members {
		name := cmp.Or(m.Name, m.Endpoint)
		switch {
		case m.Learner: // learners reject HashKV requests
			continue
		case m.Fault != "":
			required = required.WaiveFor(verify.MemberUnavailable, verify.CheckRunningCluster, name)
		case m.DBBytes > fetch.MaxHashedBytes:
			required = required.WaiveFor(verify.TooLarge, verify.CheckRunningCluster, name)
		}
		names = append(names, name)
	}
	for _, hash := range hashes {
		if strings.Contains(hash.Fault, rpctypes.ErrCompacted.Error()) { // the cluster has been compacted since the snapshot
			required = required.WaiveFor(verify.OtherRevisions, verify.CheckRunningCluster, hash.Member)
		}
	}
	return required.For(names, verify.CheckRunningCluster)
}

// readVersions adds the versions of the cluster's members, and of the members that ran before them, to the evidence. requested is the
// version that the cluster must run, or "" if it is unknown.
func (d *Drill) readVersions(ctx context.Context, cluster *harness.Cluster, requested string, evidence *verify.Evidence) {
	if !evidence.Required.Has(verify.CheckVersion) {
		return
	}
	var nodes []string
	for _, earlier := range d.versions {
		nodes = append(nodes, earlier.Member)
	}
	for _, m := range cluster.Members() {
		nodes = append(nodes, m.NodeName())
	}
	slices.Sort(nodes)
	evidence.Required = evidence.Required.For(slices.Compact(nodes), verify.CheckVersion)
	evidence.Ran = slices.Concat(d.versions, collect.Versions(collecting(ctx, "versions"), cluster, requested))
}

// recordSupplements adds the results of the checks that do not describe the data to the evidence, and updates the verdict.
func (s *runState) recordSupplements(out Report) error {
	supplements := report.Supplements(out)
	if len(s.verdict.Checks) == 0 || supplements == (verify.Supplements{}) {
		return nil
	}
	return s.updateVerdict(s.drill.folder.RecordSupplements(s.verdict, supplements))
}

// collectorHookKey is the context key of a collectorHook.
type collectorHookKey struct{}

// collectorHook returns the context in which the named collector of evidence runs. Tests use it to make each collector fail in turn.
type collectorHook func(ctx context.Context, name string) context.Context

// collecting returns the context for a collector of evidence. Pass every collector a context from this function.
func collecting(ctx context.Context, name string) context.Context {
	if hook, ok := ctx.Value(collectorHookKey{}).(collectorHook); ok {
		return hook(ctx, name)
	}
	return ctx
}

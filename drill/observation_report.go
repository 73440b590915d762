package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/readiness"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// ErrNoOutage means that the observed cluster never had an outage to recover from.
var ErrNoOutage = errors.New("there was no outage in which most members were down")

// Report is like Verdict, but returns the full report and writes it to the run directory.
func (o *Observation) Report(ctx context.Context) (Report, error) {
	out := o.newReport()
	select {
	case <-ctx.Done():
	case <-o.done:
	}
	o.cancel()
	<-o.done
	err := o.err
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("observe: %w", context.Cause(ctx))
	}
	if o.inOutage {
		out.Outage = o.outage()
		err = errors.Join(err, o.logOutage(ctx))
	}
	timedOut := errors.Is(ctx.Err(), context.DeadlineExceeded)
	switch {
	case err == nil:
		err = o.judge(ctx, &out)
	case timedOut && o.inOutage:
		text := fmt.Sprintf("no client could write for %s: %v", time.Since(o.lastWrite).Round(time.Second), o.err)
		finding := verify.Finding{Kind: verify.Dead, Outcome: verify.Damaged, Text: text}
		out.Verdict, err = o.conclude(verify.Incident{Kind: verify.IncidentNotServing, Findings: []verify.Finding{finding}})
	case timedOut && o.err != nil:
		err = fmt.Errorf("%w: %s", ErrNoOutage, strings.Join(append(o.stalls, context.Cause(ctx).Error()), "; "))
	}
	if err != nil {
		out.Failure = err.Error()
	}
	out.Phases = o.events.Durations(artifacts.Phases())
	out.RTO = o.events.Recovery()
	return out, errors.Join(err, o.folder.WriteReport(out))
}

// newReport returns the part of the report that describes the original cluster.
func (o *Observation) newReport() Report {
	old := o.oldCluster.From
	out := Report{
		SchemaVersion: report.SchemaVersion,
		ToolVersion:   o.config.Tool,
		RunID:         o.runID,
		Number:        1,
		Of:            1,
		Folder:        string(o.folder),
		Title:         count(len(old.List), "member") + ", taken down and recovered externally",
		Spec:          report.Spec{Members: len(old.List)},
		Runtime:       report.Runtime{Name: "observed", EtcdVersion: old.Version, EtcdOrigin: old.Endpoint},
		Skipped:       []report.Skip{},
		Assumed:       []string{},
	}
	out.Identity.OldCluster = old.Cluster
	out.Identity.OldMembers = map[string]identity.MemberID{}
	for _, m := range old.List {
		out.Identity.OldMembers[m.Name] = identity.MemberID(m.ID)
	}
	return out
}

// conclude records the incident that ended the observation and logs the verdict.
func (o *Observation) conclude(incident verify.Incident) (verify.Verdict, error) {
	verdict, err := o.folder.RecordIncident(incident, "")
	return verdict, errors.Join(err, o.events.Emit(EventJudged, "%s", verdict.Outcome))
}

// outage describes the outage as clients experienced it.
func (o *Observation) outage() *verify.Outage {
	outage := &verify.Outage{
		Effect:     "lost",
		SignalAt:   o.lastWrite,
		QuorumLost: true,
		Observed:   time.Since(o.lastWrite),
		Survivors:  []string{},
	}
	if o.firstWrite.Canary.Acknowledged {
		outage.Observed = o.firstWrite.Sent.Sub(o.lastWrite)
	}
	for _, m := range o.oldCluster.From.List {
		outage.Victims = append(outage.Victims, m.Name)
	}
	return outage
}

// logOutage logs the start and the end of the outage. Clients cannot tell the fault, its detection and the start of the recovery apart, so
// these events all get the time of the last acknowledged write.
func (o *Observation) logOutage(ctx context.Context) error {
	err := errors.Join(
		o.events.EmitAt(o.lastWrite, EventSignalled, ""),
		o.events.EmitAt(o.lastWrite, EventObserved, ""),
		o.events.EmitAt(o.lastWrite, EventHandedOver, "outage"),
	)
	if !o.firstWrite.Canary.Acknowledged {
		return errors.Join(err, o.events.Emit(EventGaveUp, "%v", context.Cause(ctx)))
	}
	return errors.Join(err, o.events.EmitAt(o.firstWrite.Sent, EventLoadStopped, ""), logFirstWrite(o.events, o.firstWrite))
}

// judge reads the members of the recovered cluster and adds the verdict to the report.
func (o *Observation) judge(ctx context.Context, out *Report) error {
	recovered, err := o.awaitMembers(ctx)
	o.keptOwnData = err == nil && o.observer.Continued(recovered.Cluster.ID(), o.firstWrite.Canary.Revision, o.firstWrite.Applied)
	out.Runbook = o.describeRecovery(recovered.Recovery)
	if errors.Is(err, fetch.ErrOtherCluster) {
		out.Runbook.Note(out.Runbook.Members)
		out.Verdict, err = o.conclude(verify.Incident{Kind: verify.IncidentSplit, Recovery: out.Runbook})
		return err
	}
	if err != nil {
		return err
	}
	cluster := o.withPrefix(ctx, recovered.Cluster)
	evidence := verify.Evidence{
		Outage:   *out.Outage,
		Members:  expectedSize(recovered),
		Canary:   o.firstWrite.Canary,
		Identity: o.identity(recovered.Current.From.List),
		Runbook:  out.Runbook,
		Origin:   &verify.Origin{Shared: true, MinRevision: o.oldCluster.From.Revision},
	}
	evidence.Demands.NoLoss = o.keptOwnData && len(evidence.Identity.PlannedMembers) == 0
	if err := o.readMembers(ctx, cluster, &evidence); err != nil {
		return err
	}
	out.Spec.RestoreMembers = evidence.Members
	out.Identity.NewCluster = recovered.Cluster.ID()
	out.Identity.NewMembers = collect.IDsByName(cluster)
	out.Verdict, err = storeAndJudge(o.folder, o.events, evidence, "")
	return err
}

// describeRecovery returns a description of the recovery that is based on a survey of the members. It is stored in the JSON field
// "runbook", which all external recoveries share.
func (o *Observation) describeRecovery(survey *verify.ExternalRecovery) *verify.ExternalRecovery {
	described := *survey
	described.Program = "the recovery"
	described.People = true
	described.WentOn = o.keptOwnData
	described.Warnings = slices.Concat(survey.Warnings, o.stalls)
	return &described
}

// readMembers waits for the first write to reach all members, and adds their keys and the restore point to the evidence.
func (o *Observation) readMembers(ctx context.Context, cluster *harness.Cluster, evidence *verify.Evidence) error {
	// The verdict reports the members that never receive the write.
	evidence.Canary.SeenBy, _ = readiness.WaitReplicated(ctx, cluster, evidence.Canary, o.config.CompleteWithin)
	if err := o.events.Emit(EventAgreed, "%s", count(len(evidence.Canary.SeenBy), "member")); err != nil {
		return err
	}
	revision, err := collect.MinRevision(ctx, cluster)
	if err != nil {
		return err
	}
	read := reading{
		reader:  collect.Reader{Dir: o.folder, DigestKey: o.digestKey, FirstKey: readiness.CanaryKey(o.runID)},
		cluster: cluster,
		at:      collect.ReadPoint{Revision: max(revision, evidence.Canary.Revision)},
		extent:  func(int) verify.Extent { return verify.KeysOnly },
	}
	if _, err := read.readInto(ctx, evidence); err != nil {
		return err
	}
	return o.findOrigin(evidence)
}

// identity returns the expected IDs, given the current member list. A restored cluster must have new IDs. A cluster that continued from
// its own data keeps its IDs, except for members that were added.
func (o *Observation) identity(members []*pb.Member) verify.Identity {
	ids := verify.Identity{
		OldCluster: o.oldCluster.From.Cluster,
		Fresh:      !o.keptOwnData,
		Unplanned:  !o.keptOwnData,
	}
	for _, m := range o.oldCluster.From.List {
		ids.OldMembers = append(ids.OldMembers, identity.MemberID(m.ID))
	}
	var current []identity.MemberID
	added := map[string]identity.MemberID{}
	for _, m := range members {
		id := identity.MemberID(m.ID)
		current = append(current, id)
		if !slices.Contains(ids.OldMembers, id) {
			added[cmp.Or(m.Name, id.String())] = id
		}
	}
	if o.keptOwnData {
		ids.PlannedMembers = added
	}
	ids.Rejoined = ids.Fresh && ids.HasOneOf(current)
	return ids
}

// findOrigin determines the revision to which the cluster was restored and sets evidence.Origin.
func (o *Observation) findOrigin(evidence *verify.Evidence) error {
	i := slices.IndexFunc(evidence.Restored, func(m verify.Member) bool { return m.ReadAt != 0 })
	if i < 0 {
		return nil // the verdict reports that no member was read
	}
	scratch := &ledgerfile.Spill{}
	defer scratch.Close() //nolint:errcheck // temporary files
	entries := ledger.ReadEntries(artifacts.Opener(o.folder.Ledger()))
	origin, err := verify.FindWorkloadOrigin(entries, o.folder.Keyspace(evidence.Restored[i].Name), evidence.Canary.Revision, scratch.File)
	if err != nil {
		return fmt.Errorf("find the restored revision: %w", err)
	}
	origin.Shared = true
	origin.MinRevision = evidence.Origin.MinRevision
	origin.Empty = o.firstWrite.WasEmpty(origin.MinRevision)
	if o.keptOwnData { // nothing was restored
		origin.Revision = evidence.Canary.Revision - 1
		origin.Renumbered = false
	}
	evidence.Origin = &origin
	return nil
}

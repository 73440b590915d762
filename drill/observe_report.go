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
	"github.com/etcd-drill/etcd-drill/internal/external"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/ledger/ledgerfile"
	"github.com/etcd-drill/etcd-drill/internal/readiness"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// ErrNoOutage means that an observed cluster had nothing to recover from.
var ErrNoOutage = errors.New("there was no outage in which most members were down")

// Report is Verdict with the whole report, which it also writes to the folder.
func (o *Observation) Report(ctx context.Context) (Report, error) {
	out := report.Report{
		SchemaVersion: report.SchemaVersion, ToolVersion: o.asked.Tool, RunID: o.runID, Number: 1, Of: 1, Folder: string(o.folder),
		Title:   fmt.Sprintf("a cluster of %d, broken and recovered by others", len(o.old.From.List)),
		Spec:    report.Spec{Members: len(o.old.From.List)},
		Runtime: report.Runtime{Name: "observed", EtcdVersion: o.old.From.Version, EtcdOrigin: o.old.From.Endpoint},
		Skipped: []report.Skip{}, Assumed: []string{},
	}
	out.Identity.OldCluster, out.Identity.OldMembers = o.old.From.Cluster, map[string]identity.MemberID{}
	for _, m := range o.old.From.List {
		out.Identity.OldMembers[m.Name] = identity.MemberID(m.ID)
	}
	select {
	case <-ctx.Done():
	case <-o.ended:
	}
	o.end()
	<-o.ended
	err := o.err
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("observe: %w", context.Cause(ctx))
	}
	if o.isLost {
		out.Outage = o.outage()
		err = errors.Join(err, o.noteOutage(ctx))
	}
	switch {
	case err == nil:
		err = o.judge(ctx, &out)
	case o.isLost && errors.Is(ctx.Err(), context.DeadlineExceeded):
		never := fmt.Sprintf("no client could write for %s: %v", time.Since(o.lostAt).Round(time.Second), o.err)
		out.Verdict, err = o.conclude(verify.Incident{
			Kind: verify.IncidentNotServing, Findings: []verify.Finding{readiness.Finding(errors.New(never))},
		})
	case errors.Is(ctx.Err(), context.DeadlineExceeded) && o.err != nil:
		err = fmt.Errorf("%w: %s", ErrNoOutage, strings.Join(append(o.stalls, context.Cause(ctx).Error()), "; "))
	}
	if err != nil {
		out.Failure = err.Error()
	}
	out.Phases, out.RTO = o.events.Took(artifacts.Phases()), o.events.Recovery()
	return out, errors.Join(err, o.folder.KeepReport(out))
}

// conclude records the incident that ended the observation, and logs the verdict.
func (o *Observation) conclude(incident verify.Incident) (verify.Verdict, error) {
	verdict, err := o.folder.RecordIncident(incident, "")
	return verdict, errors.Join(err, o.events.Emit(EventJudged, "%s", verdict.Outcome))
}

// outage describes the loss as clients saw it.
func (o *Observation) outage() *verify.Outage {
	outage := &verify.Outage{Effect: "lost", SignalAt: o.lostAt, QuorumLost: true, Observed: time.Since(o.lostAt), Survivors: []string{}}
	if o.first.Canary.Acknowledged {
		outage.Observed = o.first.Sent.Sub(o.lostAt)
	}
	for _, m := range o.old.From.List {
		outage.Victims = append(outage.Victims, m.Name)
	}
	return outage
}

// noteOutage notes when clients could not write.
func (o *Observation) noteOutage(ctx context.Context) error {
	err := errors.Join(o.events.EmitAt(o.lostAt, EventSignalled, ""), o.events.EmitAt(o.lostAt, EventObserved, ""),
		o.events.EmitAt(o.lostAt, EventHandedOver, "outage"))
	if !o.first.Canary.Acknowledged {
		return errors.Join(err, o.events.Emit(EventGaveUp, "%v", context.Cause(ctx)))
	}
	return errors.Join(err, o.events.EmitAt(o.first.Sent, EventLoadStopped, ""), o.events.EmitAt(o.first.Sent, EventStarted, ""),
		o.events.EmitAt(o.first.Sent, EventRead, ""), o.events.Emit(EventWritten, "revision %d", o.first.Canary.Revision))
}

// judge reads the members of the recovered cluster, and compares them.
func (o *Observation) judge(ctx context.Context, out *report.Report) error {
	seen, err := o.awaitMembers(ctx)
	run := seen.Run
	o.goesOn = err == nil && seen.Cluster.ID() == o.old.From.Cluster && o.observer.GoesOn(o.first.Canary.Revision, o.first.Applied)
	run.Program, run.People, run.ReadOnly, run.WentOn = "the recovery", true, false, o.goesOn
	run.Warnings = append(run.Warnings, o.stalls...)
	out.Runbook = run
	if errors.Is(err, fetch.ErrOtherCluster) {
		run.Note(run.Members)
		out.Verdict, err = o.conclude(verify.Incident{Kind: verify.IncidentSplit, Recovery: run})
		return err
	}
	if err != nil {
		return err
	}
	cluster := o.withPrefix(ctx, seen.Cluster)
	canary := o.first.Canary
	canary.SeenBy, _ = readiness.AwaitShown(ctx, cluster, canary, o.asked.CompleteWithin) // the judge names the others
	if err := o.events.Emit(EventAgreed, "%d members", len(canary.SeenBy)); err != nil {
		return err
	}
	evidence := verify.Evidence{
		Outage:  *out.Outage,
		Members: cluster.Size() + len(run.Missing) + len(run.Unreached) + len(run.Refused), Canary: canary,
		Identity: o.identity(seen.Now.From.List), Runbook: run,
		Origin: &verify.Origin{Shared: true, Least: o.old.From.Revision},
	}
	evidence.Demands.NoLoss = o.goesOn && len(evidence.Identity.PlannedMembers) == 0
	least, err := collect.LeastRevision(ctx, cluster)
	if err != nil {
		return err
	}
	reader := collect.Reader{Folder: o.folder, DigestKey: o.digestKey, FirstKey: readiness.Key(o.runID)}
	evidence.Restored, err = reader.Members(ctx, cluster, collect.At{Revision: max(least, canary.Revision)},
		func(int) verify.Extent { return verify.KeysOnly })
	if err != nil {
		return err
	}
	run.NoteHashes(evidence.Restored)
	if err := o.findOrigin(&evidence); err != nil {
		return err
	}
	if err := errors.Join(o.events.Emit(EventReadBack, "%d members", len(evidence.Restored)), o.folder.KeepEvidence(evidence)); err != nil {
		return err
	}
	out.Spec.RestoreMembers = evidence.Members
	out.Identity.NewCluster, out.Identity.NewMembers = seen.Cluster.ID(), collect.IDsByName(cluster)
	if out.Verdict, err = o.folder.JudgeAndKeep(""); err != nil {
		return err
	}
	return o.events.Emit(EventJudged, "%s", out.Verdict.Outcome)
}

// awaitMembers returns the recovered cluster when all members have joined it, or as it is after CompleteWithin.
func (o *Observation) awaitMembers(ctx context.Context) (seen external.Restored, err error) {
	complete := await.Condition{Name: "all members", Interval: time.Second, Timeout: o.asked.CompleteWithin}
	_ = await.Until(ctx, complete, func(ctx context.Context) error {
		now, failure := o.lookAtRecovered(ctx)
		if ctx.Err() != nil && seen.Run != nil {
			return ctx.Err() // they had no time to answer
		}
		seen, err = now, failure
		run := seen.Run
		if err != nil || len(run.Missing)+len(run.Unreached)+len(run.Refused)+len(run.Leaderless)+len(run.Apart)+len(run.Elsewhere) > 0 {
			return errors.New("not yet")
		}
		return nil
	}) // what was seen tells the rest
	seen.Run.Members = nameSilent(seen.Run)
	return seen, err
}

// nameSilent returns the members as they were seen, and notes as missing what does not answer at the addresses that were named. Where a
// listed member is missing, they are its own.
func nameSilent(run *verify.ExternalRecovery) (members []verify.MemberStatus) {
	isListed := func(name string) bool {
		return slices.ContainsFunc(run.Members, func(m verify.MemberStatus) bool { return m.Name == name && m.Member != 0 })
	}
	var silent []string
	for _, name := range run.Unreached {
		if !isListed(name) {
			silent = append(silent, name)
		}
	}
	run.Unreached = slices.DeleteFunc(run.Unreached, func(name string) bool { return !isListed(name) })
	if len(run.Missing)+len(run.Unreached) == 0 {
		run.Missing = silent
		return run.Members
	}
	return slices.DeleteFunc(run.Members, func(m verify.MemberStatus) bool { return slices.Contains(silent, m.Name) })
}

// withPrefix returns the cluster with clients that see the keys of this run only.
func (o *Observation) withPrefix(ctx context.Context, cluster *harness.Cluster) *harness.Cluster {
	var all []harness.Started
	for _, m := range cluster.Members() {
		endpoint, _ := m.Endpoint(ctx) // it is the one that was named
		all = append(all, harness.Started{Seat: m.Seat(), ID: m.ID(), Endpoint: endpoint})
	}
	return harness.Attach(cluster.ID(), all, o.options().Access())
}

// identity tells old members from new ones.
func (o *Observation) identity(now []*pb.Member) verify.Identity {
	id := verify.Identity{OldCluster: o.old.From.Cluster, Fresh: !o.goesOn, Unplanned: !o.goesOn}
	for _, m := range o.old.From.List {
		id.OldMembers = append(id.OldMembers, identity.MemberID(m.ID))
	}
	var all []identity.MemberID
	added := map[string]identity.MemberID{}
	for _, m := range now {
		all = append(all, identity.MemberID(m.ID))
		if !slices.Contains(id.OldMembers, identity.MemberID(m.ID)) {
			added[cmp.Or(m.Name, identity.MemberID(m.ID).String())] = identity.MemberID(m.ID)
		}
	}
	if o.goesOn {
		id.PlannedMembers = added
	}
	id.Rejoined = id.Fresh && id.HasOneOf(all)
	return id
}

// findOrigin finds the revision to which the cluster was restored.
func (o *Observation) findOrigin(evidence *verify.Evidence) error {
	at := slices.IndexFunc(evidence.Restored, func(m verify.Member) bool { return m.ReadAt != 0 })
	if at < 0 {
		return nil // the judge says so
	}
	scratch := &ledgerfile.Spill{}
	defer scratch.Close() //nolint:errcheck // nothing is lost by closing
	entries := ledger.ReadEntries(artifacts.Opener(o.folder.Ledger()))
	found, err := verify.FindOriginOfLoad(entries, o.folder.Keyspace(evidence.Restored[at].Name), evidence.Canary.Revision,
		scratch.File)
	if err != nil {
		return fmt.Errorf("find the restored revision: %w", err)
	}
	if found.Shared, found.Least, found.Empty = true, evidence.Origin.Least, o.first.WasEmpty(evidence.Origin.Least); o.goesOn {
		found.Revision, found.Renumbered = evidence.Canary.Revision-1, false // nothing was restored
	}
	evidence.Origin = &found
	return nil
}

package check

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func (c *backupCheck) Report(runErr error) report.Report {
	d := c.Drill
	out := c.NewReport(runErr)
	if !c.fetchStarted {
		return c.FinishReport(out, runErr)
	}
	out = report.WithTitle(out, spec.TitleOf(c.specAsFound()))
	out.Notes = append(out.Notes, spec.ForwarderOf(d.Spec().UserBackup).Notes()...)
	out.APIServer = c.apiServer
	out.Digests = c.digests
	if c.Recovery.Own != nil && c.Recovery.Restoration != nil {
		out.Spec.BumpRevision = c.Recovery.Restoration.Bump()
	}
	out.Backup = c.backupReport(out.Spec.BumpRevision)
	if c.origin != nil {
		out.Identity.OldCluster = c.origin.From.Cluster
	}
	out.RTO = c.recoveryTime()
	out.Spec = report.Spec{
		Members:      c.specAsFound().Members,
		Source:       string(c.source.Kind),
		Route:        string(d.Spec().RouteOrDefault()),
		BumpRevision: out.Spec.BumpRevision,
		EtcdFlags:    out.Spec.EtcdFlags,
	}
	out.Phases = append(d.Events().Durations(artifacts.BackupPhases()), out.Phases...)
	if b := d.Spec().UserBackup; b.Living == nil && b.Input == nil && out.Backup.RestorePoint != 0 {
		out = report.WithTitle(out, spec.FileTitle(c.specAsFound(), report.DescribeFile(out)))
		if !spec.IsForBenchmark(b) {
			report.TellAge(&out, d.Opts().Goals.RPO != nil)
		}
	}
	out = c.FinishReport(out, runErr)
	if c.Recovery.Own != nil { // the plan has the digest of a restored database
		out.Digests = c.digests
	}
	return out
}

// specAsFound returns the spec with the size of a cluster that the user has restored.
func (c *backupCheck) specAsFound() spec.Spec {
	s := c.Drill.Spec()
	s.Members = cmp.Or(c.foundMembers, s.Members)
	return s
}

func (c *backupCheck) recoveryTime() report.RTO {
	if c.Drill.Spec().RestoreCommand != "" {
		return c.commandRecoveryTime()
	}
	return c.Drill.Events().BackupRecovery(c.Drill.Spec().UserBackup.Living != nil)
}

// backupReport returns the report's section about the backup. bump is the amount that the restore added to the revision.
func (c *backupCheck) backupReport(bump uint64) *report.Backup {
	d := c.Drill
	warnings := slices.Concat(c.source.Warnings, c.origin.Warnings(), c.comparisonCluster.ComparisonWarnings(), c.exposureWarnings(),
		c.commandWarnings)
	out := &report.Backup{
		Given:          d.Spec().UserBackup.File,
		Form:           string(c.received.Form),
		Packing:        c.received.Packing,
		Inside:         c.received.Inside,
		Modified:       c.received.Modified,
		Named:          c.received.Named,
		Saved:          c.received.Saved,
		SizeBytes:      c.source.SizeBytes,
		SHA256:         c.source.SHA256,
		Members:        c.source.MemberIDs(),
		Hashed:         c.source.Kind == recovery.SavedSnapshot,
		Heartbeat:      c.source.Heartbeat,
		Canary:         c.source.Canary,
		RestorePoint:   c.source.RestorePoint,
		Compacted:      c.source.Compacted,
		Keys:           c.source.Keys,
		Records:        c.source.Records,
		Leases:         c.contents.Leases,
		V2Keys:         c.source.V2Keys,
		StorageVersion: c.source.StorageVersion,
		HashKV:         c.contents.HashKV,
		Warnings:       warnings,
		Taken:          c.origin.Taken(),
		ExtraSteps:     c.extraSteps(),
		Against:        c.difference,
		ComparedOnly:   d.Spec().UserBackup.Restored != nil,
	}
	if out.Unread = c.received.IsOwnFormat; out.Unread {
		out.SHA256 = ""
		out.Members = nil
	} else if own := c.Recovery.Own; own != nil {
		out.LaterRevisions = max(own.At-own.To, 0)
		out.UnverifiedKeys = own.Uncompared
	}
	out.Concerns = c.origin.Concerns()
	if goals := d.Opts().Goals; !out.ComparedOnly && !spec.IsForBenchmark(d.Spec().UserBackup) {
		out.Concerns = append(out.Concerns, c.received.Concerns(time.Now(), goals.RPO != nil || goals.CanaryAge != nil)...)
	}
	out.FreeBytes = c.contents.FreeBytes
	out.OldRevisionBytes = c.contents.OldRevisionBytes
	if c.origin != nil {
		out.Given = c.origin.From.Endpoint
	}
	// A snapshot that this check saved is always new, so it has a meaningful age only if a canary key dates its data.
	if c.origin == nil || c.source.Canary != "" {
		since := c.received.Time(c.source)
		out.AgeSince = since.At
		out.AgeSource = string(since.Source)
	}
	if !d.Events().At(artifacts.EventPlanned).IsZero() { // otherwise nothing was restored
		out.NotCarried = spec.NotRestored(c.source, c.contents, c.specAsFound().Members, c.origin.RevisionsAfter(c.source.RestorePoint))
	}
	if c.contents.Kubernetes != nil {
		var revisionsAhead int64
		if c.difference != nil {
			revisionsAhead = c.difference.Revisions
		}
		out.Kubernetes = c.contents.Kubernetes
		out.Advice = spec.KubernetesAdvice(bump, d.Spec().UserBackup.Restored != nil, revisionsAhead, d.RestoreEtcd().Version)
	}
	return out
}

// extraSteps returns the manual steps that a restore of this backup needs.
func (c *backupCheck) extraSteps() []report.ExtraStep {
	switch {
	case c.Drill.Spec().UserBackup.Restored != nil:
		inspected := c.Recovery.External // nil if the check ended before the cluster was inspected
		return spec.RemainingManualSteps(c.source, inspected != nil && len(inspected.Alarms) > 0)
	case c.origin != nil:
		return spec.RemainingManualSteps(c.source, true)
	}
	return spec.ManualSteps(c.source)
}

// exposureWarnings returns a warning if the user's backup was restored into a test cluster without TLS.
func (c *backupCheck) exposureWarnings() []string {
	if c.Drill.Site() == nil || c.Drill.Security() != nil || spec.IsGenerated(c.Drill.Spec().UserBackup) {
		return nil
	}
	return []string{"The test cluster used plain HTTP, so other local users could read the restored data. Remove --tls=false to prevent this."}
}

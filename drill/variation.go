package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/readiness"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
)

// beforeRunbook returns the cluster that the runbook is to restore, which can have more members than the old one. If the disaster says so,
// a member that it has killed starts again. It has no quorum.
func (d *Drill) beforeRunbook(ctx context.Context, outage *Outage) (layout harness.Layout, err error) {
	if layout = outage.cluster.Layout(); d.spec.RestoreMembers > len(layout.Seats) {
		if layout, err = harness.NewLayout(d.places(), d.spec.RestoreMembers, layout.Token); err != nil {
			return layout, err
		}
	}
	if d.spec.Variation() != spec.OldReturns {
		return layout, nil
	}
	return layout, outage.members(outage.Victims)[0].Start(ctx)
}

// restoreOnce has the runbook recover the cluster, and notes how the members are then.
func (d *Drill) restoreOnce(ctx context.Context, h Handover, p *Recovery) error {
	first := report.PartRunbook
	if p.runbook.People {
		first = report.PartPeople
	}
	if err := errors.Join(d.events.Emit(EventPlanned, "by %s", p.runbook.Program), d.events.Emit(EventHandedOver, "%s", first)); err != nil {
		return err
	}
	members, err := d.membersOf(h)
	if err != nil {
		return err
	}
	p.runbook.ExitCode = 0 // of an earlier restore
	back, err := d.followRunbook(ctx, h, members, p.runbook)
	if errors.Is(err, ErrNotServing) {
		seen := readiness.Survey(ctx, members, "")
		d.noteMembers(seen, h, p)
		err = cmp.Or(d.runbookLimit(p.runbook, seen), err)
	}
	if err != nil {
		return err
	}
	seen := readiness.AwaitJoined(ctx, members, string(back.Canary.Key), d.opts.ReadyWithin)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	d.noteMembers(seen, h, p)
	if err := d.runbookLimit(p.runbook, seen); err != nil {
		return err
	}
	if p.Restored, err = d.attach(ctx, members, seen, back); err != nil {
		return err
	}
	p.runbook.Warnings, err = warnAbout(ctx, p.Restored, back)
	return err
}

// restoreAgain deletes all keys of the restored cluster, kills its members, and has the runbook restore it once more. A runbook that keeps
// the data of the first restore then has no key.
func (d *Drill) restoreAgain(ctx context.Context, h Handover, p *Recovery) error {
	client, err := p.Restored.Members()[0].Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	if _, err := client.Delete(ctx, "\x00", clientv3.WithFromKey()); err != nil {
		return fmt.Errorf("delete all keys of the restored cluster: %w", err)
	}
	if site, ok := d.site.(harness.Workplace); ok {
		if err := userscript.KillEtcds(ctx, site.Environment()[0]); err != nil {
			return err
		}
	}
	for i := range h.Members {
		h.Members[i].PID = 0 // no member of the first cluster runs any more
	}
	p.earlier = collect.MemberIDs(p.Restored.Cluster)
	return d.restoreOnce(ctx, h, p)
}

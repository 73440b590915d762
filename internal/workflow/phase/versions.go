package phase

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// prepareVersions prepares the etcd versions before any phase is timed, because a build takes minutes. It rejects a revision
// bump that the restore cannot apply.
func (d *Drill) prepareVersions(ctx context.Context) (err error) {
	if d.originalEtcd, err = d.opts.Runtime.Prepare(ctx, d.spec.Etcd); err != nil {
		return fmt.Errorf("%w: %w", ErrNoEtcd, err)
	}
	if err := d.events.Emit(artifacts.EventPrepared, "etcd %s %s", d.originalEtcd.Version, d.originalEtcd.Origin); err != nil {
		return err
	}
	for name := range strings.FieldsFuncSeq(d.spec.IntermediateEtcd, func(r rune) bool { return r == ',' }) {
		build, err := d.opts.Runtime.Prepare(ctx, name)
		if err != nil {
			return fmt.Errorf("%w for the upgrade: %w", ErrNoEtcd, err)
		}
		d.intermediateEtcd = append(d.intermediateEtcd, build)
		if err := d.events.Emit(artifacts.EventPrepared, "etcd %s %s", build.Version, build.Origin); err != nil {
			return err
		}
	}
	purpose := " for the restore"
	if spec.MayUpgrade(d.spec) {
		purpose = ""
	}
	d.restoreEtcd = d.originalEtcd
	if d.spec.RestoreEtcd != "" {
		if d.restoreEtcd, err = d.opts.Runtime.Prepare(ctx, d.spec.RestoreEtcd); err != nil {
			return fmt.Errorf("%w%s: %w", ErrNoEtcd, purpose, err)
		}
	}
	if d.restoreEtcd.Version != d.originalEtcd.Version {
		err := d.events.Emit(artifacts.EventPrepared, "etcd %s %s%s", d.restoreEtcd.Version, d.restoreEtcd.Origin, purpose)
		if err != nil {
			return err
		}
	}
	return d.checkSpecBump()
}

// etcdForPlan returns the argument for Runtime.Prepare that selects the etcd of the restored members. It prefers the name that the user
// specified, because two builds can report the same version.
func (d *Drill) etcdForPlan(plan recovery.Plan) string {
	if plan.Version == "" || plan.Version == d.restoreEtcd.Version {
		return cmp.Or(d.spec.RestoreEtcd, d.spec.Etcd)
	}
	return plan.Version
}

// CheckVersions returns an error wrapping ErrUsage if etcd would not start on the restored data.
func (d *Drill) CheckVersions() error {
	if err := spec.CheckRestoreVersion(d.spec, d.originalEtcd.Version, d.restoreEtcd.Version); err != nil {
		return spec.Usage(err)
	}
	return nil
}

// checkSpecBump returns an error wrapping ErrUsage if the spec has a revision bump that the restore's etcd version cannot apply.
func (d *Drill) checkSpecBump() error {
	if err := spec.CheckBump(d.spec, d.restoreEtcd.Version); err != nil {
		return spec.Usage(err)
	}
	return nil
}

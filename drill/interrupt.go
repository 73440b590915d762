package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/interrupt"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
	"github.com/etcd-drill/etcd-drill/internal/userscript"
	"github.com/etcd-drill/etcd-drill/internal/verify"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// interruptRestore loses a cluster, and interrupts its recovery at every operation that changes a file.
func (d *Drill) interruptRestore(ctx context.Context) (r rehearsal, err error) {
	if err := d.loseAll(ctx, &r.recovery); err != nil {
		return r, err
	}
	finder, err := d.newFinder(ctx, r.recovery.Source)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, finder.Close()) }()
	var all []verify.Interruption
	for _, size := range d.interruptedSizes() {
		result, err := d.interrupt(ctx, finder, &r.recovery, size)
		if err != nil {
			return r, err
		}
		all = append(all, result)
	}
	r.interruptions = all
	if r.verdict, err = d.folder.RecordInterruptions(all); err != nil {
		return r, err
	}
	return r, d.events.Emit(EventJudged, "%s", r.verdict.Outcome)
}

// interrupted counts the leftovers for the report.
func (r rehearsal) interrupted() *report.Interrupted {
	var counted report.Interrupted
	for _, one := range r.interruptions {
		for _, left := range one.Leftovers {
			counted.Leftovers++
			if left.IsTrap() {
				counted.Traps++
			}
		}
	}
	return &counted
}

// lanesFor is how many leftovers are tried at a time. Members that never serve cost nothing but time.
func lanesFor(size int) int { return max(12/size, 6) }

// interruptedSizes returns the sizes of the clusters whose recovery is interrupted. A member is restored alone, and beside others that were
// restored.
func (d *Drill) interruptedSizes() []int {
	switch {
	case d.spec.Runbook != "":
		return []int{d.spec.Members}
	case d.spec.Route == recovery.RouteForce || d.spec.Members == 1:
		return []int{1}
	}
	return []int{1, d.spec.Members}
}

func (d *Drill) interrupt(ctx context.Context, f *interrupt.Finder, p *Recovery, size int) (verify.Interruption, error) {
	if err := d.events.Emit(EventInterrupting, "%d members", size); err != nil {
		return verify.Interruption{}, err
	}
	f.Logs = filepath.Join(string(d.folder), "interrupted", fmt.Sprintf("%d-members", size))
	token := d.newToken()
	var all []interrupt.Recovery
	for lane := range lanesFor(size) {
		places := interrupt.Lane{Placer: d.places(), Number: lane}
		layout, err := harness.NewLayout(places, size, token)
		if err != nil {
			return verify.Interruption{}, err
		}
		made, err := d.toInterrupt(ctx, f, p, interrupt.Cluster{Layout: layout, Places: places})
		if err != nil {
			return verify.Interruption{}, err
		}
		all = append(all, made)
	}
	d.opts.Progress(func() string {
		done, of := f.Tried()
		return fmt.Sprintf("%d of %d leftovers tried", done, of)
	})
	defer d.opts.Progress(nil)
	return f.Find(ctx, all...)
}

// toInterrupt returns the recovery of the spec: the runbook, the start of a member of the lost cluster with --force-new-cluster, or the
// restore of the first member beside the others.
func (d *Drill) toInterrupt(ctx context.Context, f *interrupt.Finder, p *Recovery, cluster interrupt.Cluster) (interrupt.Recovery, error) {
	switch {
	case d.spec.Runbook != "":
		return d.runbookToInterrupt(ctx, f, p, cluster)
	case d.spec.Route == recovery.RouteForce:
		lost, _ := p.Down.Cluster.Members()[0].Local() // it is a plain process
		return f.Force(cluster, lost.DataDir)
	}
	commands, flags, err := d.spec.InterruptedCommands(ctx, d.opts.Worker, p.Source, cluster.Layout, interrupt.DataDir, d.restoring.Version)
	if err != nil {
		return interrupt.Recovery{}, err
	}
	return f.Restore(cluster, commands, flags)
}

func (d *Drill) runbookToInterrupt(
	ctx context.Context, f *interrupt.Finder, p *Recovery, cluster interrupt.Cluster,
) (r interrupt.Recovery, err error) {
	runbook := interrupt.Runbook{Cluster: cluster, Log: d.folder.RunbookLog()}
	if runbook.Command, err = spec.RunbookProgram(d.spec.Runbook); err != nil {
		return r, err
	}
	if runbook.Dir, err = spec.WorkingDir(d.spec.Runbook, ""); err != nil {
		return r, err
	}
	handed, err := userscript.New(cluster.Places, cluster.Layout, p.Source.Path)
	if err != nil {
		return r, err
	}
	runbook.Environment = func(folder string, dataDir func(member string) string) ([]string, error) {
		return userscript.WithData(handed, dataDir).Write(folder, f.Programs)
	}
	return f.Runbook(ctx, runbook)
}

// newFinder returns a finder of traps for the members of this drill, with disks of its own.
func (d *Drill) newFinder(ctx context.Context, source recovery.Source) (*interrupt.Finder, error) {
	site, ok := d.site.(harness.Workplace)
	if !ok {
		return nil, userscript.ErrNotLocal
	}
	programs, err := site.Programs(ctx, cmp.Or(d.spec.RestoreEtcd, d.spec.Etcd))
	if err != nil {
		return nil, err
	}
	f := &interrupt.Finder{
		Site: site, Programs: programs, Keys: source.Keys, PowerLoss: d.spec.Fault == "lose-power", Work: d.run.WorkDir(),
	}
	return f, f.Open(ctx, d.opts.Worker.Path, subprocess.Name(d.run.ID(), "disks")) // a sweep finds the mount by its name
}

// loseAll saves a backup of a cluster and kills all its members.
func (d *Drill) loseAll(ctx context.Context, p *Recovery) error {
	old, writing, err := d.startFilled(ctx)
	if err != nil {
		return err
	}
	p.Down = &Down{Cluster: old}
	if _, err := writing.Stop(ctx); err != nil {
		return err
	}
	if d.spec.Source == recovery.SavedSnapshot {
		p.Source, err = d.Backup(ctx, old)
	}
	for _, m := range old.Members() {
		_, failure := m.Kill(ctx)
		err = errors.Join(err, failure)
	}
	if err != nil || d.spec.Source == recovery.SavedSnapshot {
		return err
	}
	p.Source, err = d.copyDB(ctx, old.Members()[0])
	return err
}

package drill

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/etcd-drill/etcd-drill/faults"
	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/application"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// appCluster implements application.Cluster. It changes no key and adds no revision, because that could hide the application's bugs.
type appCluster struct {
	*runState // its recovery is the current or the last outage
	relay     *application.Relay
	cluster   *harness.Cluster
	variables map[string]string // a script's environment, with the paths of the TLS files; nil until they are written

	inOutage   bool
	before     application.Keys // just before the last fault
	highest    int64            // the highest revision before any fault
	admittedAt time.Time        // when the application could reach the cluster again
	backups    int
	recoveries int
}

// errNoOutage means that a step needs a fault that has not been injected.
var errNoOutage = errors.New("the cluster is running. Call Inject first")

// StartForApplication starts a cluster for the caller's own clients. It implements drilltest.Start, which is the supported way to use it.
func (d *Drill) StartForApplication(ctx context.Context) (application.Cluster, error) {
	d.required = spec.Required(spec.Application, d.spec, false)
	return (&runState{drill: d}).startAppCluster(ctx)
}

// startAppCluster starts the original cluster behind a relay.
func (s *runState) startAppCluster(ctx context.Context) (*appCluster, error) {
	d := s.drill
	if err := application.CheckRuntime(d.opts.Runtime.Name()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	layout, err := harness.NewLayout(d.places(), d.spec.Members, "")
	if err != nil {
		return nil, err
	}
	c := &appCluster{runState: s}
	if c.relay, err = application.StartRelay(ctx, layout.Names(), d.security != nil); err != nil {
		return nil, err
	}
	d.onClose(func() { _ = c.relay.Close() }) // fails only if a listener is already closed
	d.clientURLs = c.relay.URLs()
	d.policy.dryCanary = true
	d.victims = d.spec.Stream(spec.StreamVictims)
	if c.cluster, err = d.Start(ctx); err != nil {
		return nil, err
	}
	c.admit()
	return c, nil
}

// admit lets the application reach the current cluster.
func (c *appCluster) admit() {
	c.relay.Admit(c.cluster)
	c.admittedAt = time.Now()
}

// Access implements application.Cluster.
func (c *appCluster) Access() (endpoints []string, config *tls.Config, err error) {
	for _, name := range slices.Sorted(maps.Keys(c.relay.URLs())) { // a replaced member moves to the end of the layout
		endpoints = append(endpoints, c.relay.URLs()[name])
	}
	access, err := c.drill.externalAccess()
	return endpoints, access.TLS, err
}

// Backup implements application.Cluster.
func (c *appCluster) Backup(ctx context.Context) (recovery.Source, error) {
	if !c.inOutage {
		if err := c.checkLogin(ctx); err != nil {
			return recovery.Source{}, err
		}
		if err := c.awaitApplied(ctx); err != nil {
			return recovery.Source{}, err
		}
		return c.keep(c.drill.Backup(ctx, c.cluster))
	}
	if c.recovery.Down != nil || len(c.recovery.Outage.Survivors) == 0 {
		return recovery.Source{}, errors.New("no member is running. Call Backup before Inject, or use CopyDB")
	}
	return c.keep(c.drill.BackupFromSurvivor(ctx, c.recovery.Outage))
}

// awaitApplied waits until every member serves a linearizable read, and so has applied every write that was acknowledged before the call.
func (c *appCluster) awaitApplied(ctx context.Context) error {
	for _, m := range c.cluster.Members() {
		if err := m.AwaitReady(ctx, c.cluster.ID(), c.drill.opts.ReadyWithin); err != nil {
			return err
		}
	}
	return nil
}

// CopyDB implements application.Cluster.
func (c *appCluster) CopyDB(ctx context.Context) (recovery.Source, error) {
	if !c.inOutage {
		return recovery.Source{}, errNoOutage
	}
	if err := c.stopAll(ctx); err != nil {
		return recovery.Source{}, err
	}
	return c.keep(c.drill.CopyDB(ctx, c.recovery.Down, c.recovery.Outage))
}

// keep takes the results of a backup phase, and moves the file to where the next backup does not replace it.
func (c *appCluster) keep(source recovery.Source, err error) (recovery.Source, error) {
	if err != nil {
		return source, err
	}
	c.backups++
	path, err := filepath.Abs(filepath.Join(c.drill.run.WorkDir(), fmt.Sprintf("backup-%d.db", c.backups)))
	if err == nil {
		err = os.Rename(source.Path, path)
	}
	source.Path = path
	return source, err
}

// readKeys reads the keys of the running cluster.
func (c *appCluster) readKeys(ctx context.Context) (application.Keys, error) {
	client, err := collect.Dial(ctx, c.cluster.Members()[0], harness.Patient)
	if err != nil {
		return application.Keys{}, err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	ctx, cancel := context.WithTimeout(ctx, c.drill.opts.ReadyWithin)
	defer cancel()
	keys, err := application.ReadKeys(ctx, client, c.drill.digestKey)
	if err != nil {
		return keys, fmt.Errorf("read the application's keys: %w", err)
	}
	return keys, nil
}

// Inject implements application.Cluster.
func (c *appCluster) Inject(ctx context.Context, fault faults.Fault) error {
	if c.inOutage {
		return errors.New("the previous fault is still in effect. Call Heal or Restore first")
	}
	abilities, err := c.drill.opts.Runtime.Abilities(ctx)
	if err != nil {
		return err
	}
	if err := fault.Traits().Unable(abilities); err != nil {
		return err
	}
	if err := c.checkLogin(ctx); err != nil {
		return err
	}
	if c.before, err = c.readKeys(collecting(ctx, "keys before the fault")); err != nil {
		return err
	}
	c.highest = max(c.highest, c.before.Revision)
	c.recovery = Recovery{}
	c.recovery.Outage, err = c.drill.Inject(ctx, c.cluster, fault)
	c.inOutage = err == nil
	return err
}

// stopAll stops the survivors, unless that has been done. It holds the application's requests first, because they would delay the shutdown.
func (c *appCluster) stopAll(ctx context.Context) (err error) {
	c.relay.Hold()
	if c.recovery.Down == nil {
		c.recovery.Down, err = c.drill.StopAll(ctx, c.recovery.Outage)
	}
	return err
}

// Heal implements application.Cluster.
func (c *appCluster) Heal(ctx context.Context) (_ application.Recovery, err error) {
	d := c.drill
	rec := &c.recovery
	switch {
	case !c.inOutage:
		return application.Recovery{}, errNoOutage
	case rec.Down != nil:
		return application.Recovery{}, errors.New("the old cluster has been stopped for a restore. Call Restore")
	case rec.Outage.Traits().Destroys && !rec.Outage.isReplaceable():
		return application.Recovery{}, fmt.Errorf("the fault %q destroyed the data that members need to restart. Call Restore", rec.Outage.Fault)
	}
	c.relay.Hold()
	defer c.admit()
	if rec.Outage.Traits().ComesBack {
		rec.Restored = &RestoredCluster{Cluster: c.cluster}
		if err = d.Heal(ctx, rec.Outage); err == nil {
			rec.Restored.Canary, err = d.awaitServing(ctx, c.cluster, nil)
			err = d.classifyFailure(ctx, err)
		}
	} else if rec.Outage.Traits().Destroys {
		err = c.replaceVictims(ctx)
	} else if rec.Plan, err = d.PlanRestart(rec.Outage); err == nil {
		rec.Restored, err = d.Follow(ctx, rec.Plan, c.cluster)
	}
	if err != nil {
		return application.Recovery{}, err
	}
	c.inOutage = false
	return c.verifyHealed(ctx)
}

// isReplaceable reports whether the victims are down, and the other members have the quorum to replace them.
func (o *Outage) isReplaceable() bool {
	isMinority := len(o.Victims) <= harness.TolerableLoss(o.cluster.Size())
	return isMinority && !o.LostQuorum() && o.Fault != faults.Unlink(faults.All).Name()
}

// replaceVictims replaces the members that have lost their data, and makes the first write to the resulting cluster.
func (c *appCluster) replaceVictims(ctx context.Context) (err error) {
	d := c.drill
	rec := &c.recovery
	if rec.Plan, err = d.PlanReplace(rec.Outage); err != nil {
		return err
	}
	if rec.Restored, err = d.Follow(ctx, rec.Plan, c.cluster); err != nil {
		return err
	}
	c.cluster = rec.Restored.Cluster
	rec.Restored.Canary, err = d.awaitServing(ctx, c.cluster, nil)
	return d.classifyFailure(ctx, err)
}

// Restore implements application.Cluster.
func (c *appCluster) Restore(ctx context.Context, backup recovery.Source, bump bool) (application.Recovery, error) {
	switch {
	case !c.inOutage:
		return application.Recovery{}, errNoOutage
	case !c.recovery.Outage.LostQuorum():
		return application.Recovery{}, fmt.Errorf("the cluster did not lose quorum (%s). "+
			"Inject the fault into faults.Quorum or faults.All, or call Heal", c.recovery.Outage.Proof.Reason)
	case backup.SHA256 == "":
		return application.Recovery{}, errors.New("no backup specified. Pass the result of Backup or CopyDB")
	}
	c.recovery.Source = backup
	defer c.admit()
	if err := c.stopAll(ctx); err != nil {
		return application.Recovery{}, err
	}
	return c.restore(ctx, bump)
}

// replay is like Restore, but first applies the members' WALs to the snapshot.
func (c *appCluster) replay(ctx context.Context, snapshot recovery.Source, bump bool) (_ application.Recovery, err error) {
	rec := &c.recovery
	rec.Source = snapshot
	defer c.admit()
	if rec.inWALs, err = c.drill.expectedInWALs(ctx, rec.Outage); err != nil {
		return application.Recovery{}, err
	}
	if err := c.stopAll(ctx); err != nil {
		return application.Recovery{}, err
	}
	if err := c.drill.replayWALs(ctx, rec); err != nil {
		return application.Recovery{}, err
	}
	return c.restore(ctx, bump)
}

// restore restores the stopped cluster from the recovery's backup, and verifies it.
func (c *appCluster) restore(ctx context.Context, bump bool) (application.Recovery, error) {
	var revisions uint64
	if bump {
		// Like the restore command, start above every revision that clients have seen, including those after an earlier bump.
		revisions = cmp.Or(c.drill.spec.BumpRevision, recovery.UsualBump+uint64(max(c.highest-c.recovery.Source.LastRecord, 0)))
	}
	startedAt := time.Now()
	if err := c.restoreStopped(ctx, revisions); err != nil {
		return application.Recovery{}, err
	}
	c.cluster = c.recovery.Restored.Cluster
	c.inOutage = false
	return c.verifyRestored(ctx, startedAt)
}

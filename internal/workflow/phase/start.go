package phase

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/act/admin"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/collect"
	"github.com/etcd-drill/etcd-drill/internal/compare"
	"github.com/etcd-drill/etcd-drill/internal/etcd/election"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/human"
)

// Start starts the original cluster and waits until every member responds.
func (d *Drill) Start(ctx context.Context) (*harness.Cluster, error) {
	return d.StartSize(ctx, d.spec.Members)
}

// StartSize is like Start, for a cluster of the given size.
func (d *Drill) StartSize(ctx context.Context, size int) (*harness.Cluster, error) {
	if err := d.events.Emit(artifacts.EventStarting, "%s", human.Plural(size, "member")); err != nil {
		return nil, err
	}
	layout, err := harness.NewLayout(d.Places(), size, cmp.Or(d.spec.ClusterToken, d.NewToken()))
	if err != nil {
		return nil, err
	}
	cluster, err := d.prepare(ctx, harness.ClusterSpec{Layout: layout})
	if err != nil {
		return nil, err
	}
	if err := cluster.Start(ctx); err != nil {
		return nil, fmt.Errorf("start cluster: %w", err)
	}
	if err := cluster.AwaitReady(ctx, d.opts.ReadyWithin); err != nil {
		return nil, fmt.Errorf("start cluster: %w", err)
	}
	d.versions = append(d.versions, collect.Versions(ctx, cluster, d.originalEtcd.Version)...)
	if d.spec.Auth {
		if err := admin.EnableAuth(ctx, cluster, d.root, d.opts.ReadyWithin); err != nil {
			return nil, fmt.Errorf("start cluster: %w", err)
		}
	}
	return cluster, d.events.Emit(artifacts.EventReady, "cluster %s", cluster.ID())
}

// NewToken returns the token for a new cluster. A runbook is tested against etcd's default token, which most real clusters use.
func (d *Drill) NewToken() identity.Token {
	if d.policy.externalRecovery {
		return compare.DefaultToken
	}
	return identity.FreshToken()
}

// cheapHashes makes a login cost etcd a 64th of the CPU time. With the default cost, a starved member needs longer for a hash than the
// client waits, and it finishes every abandoned hash while the retries add more. The drill's passwords are random and end with the run.
const cheapHashes = "--bcrypt-cost=4"

// prepare creates the nodes and disks of a cluster, and registers it for cleanup.
func (d *Drill) prepare(ctx context.Context, spec harness.ClusterSpec) (*harness.Cluster, error) {
	if spec.Generation == 0 {
		spec.Generation = d.NextGeneration()
	}
	spec.Args = slices.Concat(d.profileArgs(), d.spec.OperationArgs(d.originalEtcd.Version), d.opts.EtcdArgs, d.spec.EtcdArgs(), spec.Args)
	if d.spec.Auth {
		spec.Args = slices.Insert(spec.Args, 0, cheapHashes)
	}
	spec.Login = d.login()
	spec.Security = d.security
	clientURLs, err := d.advertisedURLs(ctx, spec.Layout)
	if err != nil {
		return nil, err
	}
	spec.ClientURLs = clientURLs
	spec.SeparateWAL = d.spec.SeparateWAL
	spec.Etcd = cmp.Or(spec.Etcd, d.spec.Etcd)
	cluster, err := harness.Prepare(ctx, d.site, spec)
	if err == nil {
		cluster, err = d.Install(ctx, cluster, spec.Layout.Names()...)
	}
	if err != nil {
		return nil, err
	}
	d.TrackCluster(cluster)
	return cluster, nil
}

// ElectionTimeout returns the longest election timeout of the drill's members.
func (d *Drill) ElectionTimeout() time.Duration {
	return max(d.opts.electionTimeout(d.spec), d.stepElectionTimeout())
}

// Down is a cluster whose members have all stopped.
type Down struct {
	Cluster *harness.Cluster
	// Flushed lists the members that shut down gracefully and flushed their databases.
	Flushed []string
}

// Layout returns the layout of the cluster that is down.
func (down *Down) Layout() harness.Layout { return down.Cluster.Layout() }

// StopTimeout is how long a survivor may take to exit after SIGTERM.
const StopTimeout = 30 * time.Second

// StopAll stops every survivor with SIGTERM, so that its files contain everything it has applied, and kills the victims that are still
// running. See drill.Drill.StopAll.
func (d *Drill) StopAll(ctx context.Context, outage *Outage) (*Down, error) {
	if err := d.events.Emit(artifacts.EventStopping, "%s", human.Plural(len(outage.Survivors), "survivor")); err != nil {
		return nil, err
	}
	down := &Down{Cluster: outage.Cluster, Flushed: slices.Clone(outage.Remains().Flushed)}
	var group errgroup.Group
	for _, m := range outage.Cluster.Members() {
		if !slices.Contains(outage.Survivors, m.Name()) || d.spec.Survivors == spec.Killed {
			group.Go(func() error { return KillIfRunning(ctx, m) })
			continue
		}
		down.Flushed = append(down.Flushed, m.Name())
		group.Go(func() error { return stopMember(ctx, outage.Cluster, m.Name()) })
	}
	if err := group.Wait(); err != nil {
		return nil, fmt.Errorf("stop old cluster: %w", err)
	}
	return down, d.events.Emit(artifacts.EventAllDown, "")
}

func stopMember(ctx context.Context, cluster *harness.Cluster, name string) error {
	m, err := cluster.Member(name)
	if err == nil {
		_, err = m.Stop(ctx, election.Allow(StopTimeout, m.ElectionTimeout()))
	}
	return err
}

// KillIfRunning kills a victim that is still running, for example because it is frozen.
func KillIfRunning(ctx context.Context, m *harness.Member) error {
	if !isRunning(ctx, m) {
		return nil
	}
	_, err := m.Kill(ctx)
	return err
}

// isRunning reports whether a member's process is running. A member that has exited has no endpoint, but the lookup also fails if the
// runtime has a problem, so the exit is confirmed by waiting for it.
func isRunning(ctx context.Context, m *harness.Member) bool {
	if _, err := m.Endpoint(ctx); err == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, StopTimeout)
	defer cancel()
	_, err := m.Wait(ctx)
	return err != nil && ctx.Err() != nil
}

// login returns the credentials of the drill's clients. If the spec enables authentication, they log in as root with a client certificate,
// which works without quorum.
func (d *Drill) login() harness.Login {
	if d.spec.Auth && d.opts.Login == (harness.Login{}) {
		return harness.Login{User: admin.RootName}
	}
	return d.opts.Login
}

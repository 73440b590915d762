// Package observe runs a light workload on a cluster that is taken down and recovered externally. It detects when clients stop being able
// to write, and when they can write again.
//
// It only puts, deletes and reads keys under its own prefix, and uses its own leases, so other clients can keep using the cluster.
package observe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// The workload makes at most 40 writes per second, so that it can run alongside other tests.
const (
	workers       = 8
	writeInterval = 200 * time.Millisecond
	valueBytes    = 64
	initialWrites = 200 // writes before the outage may start
)

const (
	// outageAfter is the time without an acknowledged write after which the cluster counts as down. An election takes less time.
	outageAfter = 3 * time.Second
	// briefOutageAfter applies instead if a majority is down, so that a quick restart of all members is detected.
	briefOutageAfter = 300 * time.Millisecond
)

// Options configure an Observer.
type Options struct {
	Endpoints []string // client URLs to write to
	After     []string // client URLs of the restored cluster
	TLS       *tls.Config
	Login     harness.Login
	RunID     string
	DigestKey []byte
	Ledger    io.Writer
}

// Observer is a light workload on an external cluster.
type Observer struct {
	opts            Options
	workload        *load.Load
	ledger          *restoreDetector
	monitors        []*clientv3.Client   // idle connections whose state shows whether each member is up
	paused          atomic.Bool          // writes are blocked until it is known which cluster responds
	lastView        atomic.Pointer[View] // the latest view before the outage
	majorityWasDown bool                 // a majority was down during this outage
	stopKeepAlive   context.CancelFunc
	keepAlive       sync.WaitGroup
}

// View is a cluster's state as reported by a member that has a leader.
type View struct {
	Cluster identity.ClusterID
	Term    uint64 // the Raft term, which each election increments
	Applied uint64 // the applied index
}

func (v View) position() verify.LogPosition {
	return verify.LogPosition{Cluster: v.Cluster, Applied: v.Applied}
}

// Access returns the settings for clients that see only this run's keys.
func (o Options) Access() harness.Access {
	return harness.Access{TLS: o.TLS, Login: o.Login, Prefix: Prefix + o.RunID + "/"}
}

// Start removes the keys of observers that were killed, and starts writing. After an error, there is nothing to close.
func Start(ctx context.Context, opts Options) (*Observer, error) {
	o := &Observer{opts: opts, ledger: &restoreDetector{Ledger: ledger.NewWriter(opts.Ledger)}}
	current, err := o.status(ctx, opts.Endpoints)
	if err != nil {
		return nil, err
	}
	o.lastView.Store(&current)
	if err := o.acquireLock(ctx); err != nil {
		return nil, err
	}
	access := opts.Access()
	access.Cluster = current.Cluster
	targets := make([]load.Target, 0, len(opts.Endpoints))
	for _, endpoint := range opts.Endpoints {
		targets = append(targets, target(endpoint))
	}
	if err := o.dialMonitors(ctx, opts.Endpoints); err != nil {
		return nil, errors.Join(err, o.Close(ctx))
	}
	o.workload, err = load.Start(context.WithoutCancel(ctx), load.Options{
		Targets:       targets,
		Access:        access,
		Ledger:        o.ledger,
		Keys:          initialWrites,
		ValueBytes:    valueBytes,
		Workers:       workers,
		WriteInterval: writeInterval,
		UniqueValues:  true,
		Seed:          uint64(time.Now().UnixNano()),
		DigestKey:     opts.DigestKey,
		Admit:         o.admit,
		LeaseIDPrefix: leaseIDPrefix,
	})
	if err != nil {
		return nil, errors.Join(err, o.Close(ctx))
	}
	return o, nil
}

// Monitor replaces the URLs whose connections show whether a majority of the members is down. No request is sent to them. It must be called
// before WaitForOutage.
func (o *Observer) Monitor(ctx context.Context, urls []string) error {
	if err := o.dialMonitors(ctx, urls); err != nil {
		return err
	}
	return await.Until(ctx, await.Condition{Name: "connections to all members", Timeout: time.Minute}, func(context.Context) error {
		for _, monitor := range o.monitors {
			monitor.ActiveConnection().Connect()
			if state := monitor.ActiveConnection().GetState(); state != connectivity.Ready {
				return fmt.Errorf("the connection to %s is in state %s", monitor.Endpoints()[0], state)
			}
		}
		return nil
	})
}

// dialMonitors replaces the monitoring connections. They do not log in.
func (o *Observer) dialMonitors(ctx context.Context, urls []string) error {
	o.closeMonitors()
	for _, endpoint := range urls {
		monitor, err := harness.DialContext(ctx, endpoint, harness.Access{TLS: o.opts.TLS})
		if err != nil {
			return err
		}
		o.monitors = append(o.monitors, monitor)
	}
	return nil
}

func (o *Observer) closeMonitors() {
	for _, monitor := range o.monitors {
		_ = monitor.Close() // nothing was sent
	}
	o.monitors = nil
}

// target is a client URL.
type target string

// Name returns the host name, which the member's certificate must contain.
func (t target) Name() string {
	parsed, err := url.Parse(string(t))
	if err != nil {
		return string(t)
	}
	return parsed.Hostname()
}

// Endpoint implements load.Target.
func (t target) Endpoint(context.Context) (harness.Endpoint, error) {
	return harness.Endpoint{Client: string(t)}, nil
}

// admit returns nil if the client is connected to the original cluster. It is called before each write, because gRPC reconnects
// automatically. A restored cluster can have the same ID, but it starts a new Raft log.
func (o *Observer) admit(ctx context.Context, client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	last := o.lastView.Load()
	status, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	if errors.Is(err, harness.ErrForeignCluster) {
		o.ledger.markReplaced()
	}
	if err == nil && (o.paused.Load() || status.RaftAppliedIndex < last.Applied) {
		return errors.New("the responding cluster has not been identified yet")
	}
	return err
}

// AwaitReady waits until enough data has been written for the outage to start.
func (o *Observer) AwaitReady(ctx context.Context) error {
	if err := o.workload.AwaitFilled(ctx); err != nil {
		return err
	}
	// Record the applied index after the initial writes. A restore starts a new Raft log, so a restored cluster reports a lower index.
	current, err := o.status(ctx, o.opts.Endpoints)
	if err == nil {
		o.lastView.Store(&current)
	}
	return err
}

// WaitForOutage waits until clients can no longer write or a different cluster responds. It returns the time of the last acknowledged
// write.
func (o *Observer) WaitForOutage(ctx context.Context) (time.Time, error) {
	refreshedAt := time.Now()
	o.majorityWasDown = false
	err := await.Until(ctx, await.Condition{Name: "an outage", Interval: 100 * time.Millisecond}, func(ctx context.Context) error {
		for _, monitor := range o.monitors {
			monitor.ActiveConnection().Connect() // gRPC closes an idle connection
		}
		lastWrite, replaced := o.ledger.state()
		if replaced || o.detectOutage(ctx, time.Since(lastWrite)) {
			o.paused.Store(true)
			return nil
		}
		if time.Since(refreshedAt) > time.Second && time.Since(lastWrite) < briefOutageAfter {
			o.refreshView(ctx)
			refreshedAt = time.Now()
		}
		return errors.New("clients can still write")
	})
	lastWrite, _ := o.ledger.state()
	return lastWrite, err
}

// detectOutage reports whether a gap of the given length since the last acknowledged write counts as an outage. For a brief gap, it probes
// the members and updates o.majorityWasDown.
func (o *Observer) detectOutage(ctx context.Context, gap time.Duration) bool {
	if gap > outageAfter {
		return true
	}
	if gap <= briefOutageAfter {
		return false
	}
	o.probeMajority(ctx)
	return o.majorityWasDown
}

// refreshView updates the latest view if the same cluster has applied further entries.
func (o *Observer) refreshView(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, briefOutageAfter) // a slow request could hide a brief outage
	defer cancel()
	current, err := o.status(ctx, o.opts.Endpoints)
	if last := o.lastView.Load(); err == nil && current.Cluster == last.Cluster && current.Applied > last.Applied {
		o.lastView.Store(&current)
	}
}

// probeMajority sets o.majorityWasDown if so many members are down that the others have no quorum. The field stays set for the rest of the
// outage.
func (o *Observer) probeMajority(ctx context.Context) {
	if o.majorityWasDown {
		return
	}
	var down atomic.Int32
	var wg sync.WaitGroup
	for _, monitor := range o.monitors {
		wg.Go(func() {
			if isDown(ctx, monitor) {
				down.Add(1)
			}
		})
	}
	wg.Wait()
	o.majorityWasDown = ctx.Err() == nil && 2*int(down.Load()) >= len(o.monitors)
}

// isDown reports whether the existing connection to a member is broken or a new one fails. Both checks are needed: a restarted member
// accepts connections long before it serves them, and a host that loses power does not close its connections.
func isDown(ctx context.Context, monitor *clientv3.Client) bool {
	if monitor.ActiveConnection().GetState() != connectivity.Ready {
		return true
	}
	parsed, err := url.Parse(monitor.Endpoints()[0])
	if err != nil {
		return false
	}
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", parsed.Host)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err != nil
}

// WaitForLeader waits until a member has a leader again. It reports whether the outage was only a stall, which means that the original
// cluster responds again and a majority of its members kept running, even if they were unreachable. The workload resumes after a stall, and
// is stopped otherwise.
func (o *Observer) WaitForLeader(ctx context.Context) (stalled bool, err error) {
	hasLeader := await.Condition{Name: "a member with a leader", Interval: 200 * time.Millisecond}
	err = await.Until(ctx, hasLeader, func(ctx context.Context) error {
		o.probeMajority(ctx)
		current, err := o.status(ctx, o.opts.After)
		if err != nil {
			return err
		}
		_, replaced := o.ledger.state()
		last := o.lastView.Load()
		sameCluster := !replaced && current.position().Continues(last.position())
		// Restarting a majority forces an election. If the term is unchanged, the members were only unreachable from here.
		majorityRestarted := o.majorityWasDown && current.Term != last.Term
		stalled = sameCluster && !majorityRestarted
		if !stalled {
			return nil
		}
		o.lastView.Store(&current)
		// A member keeps reporting a dead leader for a while, so confirm with a linearizable read that the cluster has quorum.
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return o.tryEach(ctx, o.opts.After, func(ctx context.Context, client *clientv3.Client) error {
			_, err := client.Get(ctx, lockKey)
			return err
		})
	})
	switch {
	case err != nil:
		return false, err
	case !stalled:
		return false, o.Stop(ctx)
	}
	o.ledger.resume()
	o.paused.Store(false)
	return true, nil
}

// Continued reports whether the recovered cluster continued from its own data, rather than being restored from a backup. The revision and
// the applied index are those of the first write after the outage. A restore resets both.
func (o *Observer) Continued(cluster identity.ClusterID, revision int64, applied uint64) bool {
	_, replaced := o.ledger.state()
	position := verify.LogPosition{Cluster: cluster, Applied: applied}
	return !replaced && position.Continues(o.lastView.Load().position()) && revision > o.ledger.newestEntry.Revision
}

// Stop stops the workload and completes its ledger.
func (o *Observer) Stop(ctx context.Context) error {
	_, err := o.workload.Stop(ctx)
	return err
}

// Package observe writes to a cluster that others run, break and restore, and notices when clients can no longer write and when they can
// again.
//
// It only puts, deletes and reads keys below its own prefixes, and attaches them to leases of its own. So others may use the cluster, too.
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

// The load is small, so that it can run beside the tests of others: at most 40 writes each second.
const (
	workers    = 8
	pause      = 200 * time.Millisecond
	valueBytes = 64
	firstKeys  = 200 // writes before the cluster may be broken
)

// quiet is how long no write may be acknowledged until the cluster counts as lost. An election takes less. After the time of brief, it
// also counts as lost if most members are down, so that a fast restart of all members is noticed.
const (
	quiet = 3 * time.Second
	brief = 300 * time.Millisecond
)

// Options say what to observe.
type Options struct {
	Endpoints []string // client URLs to write to
	After     []string // client URLs of the restored cluster
	TLS       *tls.Config
	Login     harness.Login
	RunID     string
	DigestKey []byte
	Ledger    io.Writer
}

// Observer is a small load on the cluster of somebody else.
type Observer struct {
	opts    Options
	running *load.Load
	ledger  *restoreDetector
	links   []*clientv3.Client   // one to each monitored URL, see isDown
	closed  atomic.Bool          // nothing may be written until it is known which cluster answers
	last    atomic.Pointer[View] // before the loss
	down    bool                 // most members were down since
	alive   context.CancelFunc
	keeping sync.WaitGroup
}

// View is how a member with a leader describes its cluster.
type View struct {
	Cluster identity.ClusterID
	Term    uint64 // of raft; each election raises it
	Applied uint64 // raft entries
}

func (v View) position() verify.LogPosition {
	return verify.LogPosition{Cluster: v.Cluster, Applied: v.Applied}
}

// Access is that of the clients that see the keys of this run only.
func (o Options) Access() harness.Access {
	return harness.Access{TLS: o.TLS, Login: o.Login, Prefix: Prefix + o.RunID + "/"}
}

// Start removes what dead observers have left, and starts to write. An error means that nothing is left to close.
func Start(ctx context.Context, opts Options) (*Observer, error) {
	o := &Observer{opts: opts, ledger: &restoreDetector{Ledger: ledger.NewWriter(opts.Ledger)}}
	now, err := o.look(ctx, opts.Endpoints)
	if err != nil {
		return nil, err
	}
	o.last.Store(&now)
	if err := o.claim(ctx); err != nil {
		return nil, err
	}
	access := opts.Access()
	access.Cluster = now.Cluster
	targets := make([]load.Target, 0, len(opts.Endpoints))
	for _, endpoint := range opts.Endpoints {
		targets = append(targets, target(endpoint))
	}
	if err := o.dialLinks(ctx, opts.Endpoints); err != nil {
		return nil, errors.Join(err, o.Close(ctx))
	}
	o.running, err = load.Start(context.WithoutCancel(ctx), load.Options{
		Targets: targets, Access: access, Ledger: o.ledger, Keys: firstKeys, ValueBytes: valueBytes, Workers: workers, Pause: pause,
		Distinct: true, Seed: uint64(time.Now().UnixNano()), DigestKey: opts.DigestKey, Admit: o.admit, LeaseMark: leaseMark,
	})
	if err != nil {
		return nil, errors.Join(err, o.Close(ctx))
	}
	return o, nil
}

// Monitor replaces the URLs whose connections show whether a majority of the members is down. No request is sent to them. It must be called
// before AwaitLost.
func (o *Observer) Monitor(ctx context.Context, urls []string) error {
	if err := o.dialLinks(ctx, urls); err != nil {
		return err
	}
	return await.Until(ctx, await.Condition{Name: "connections to all members", Timeout: time.Minute}, func(context.Context) error {
		for _, link := range o.links {
			link.ActiveConnection().Connect()
			if state := link.ActiveConnection().GetState(); state != connectivity.Ready {
				return fmt.Errorf("the connection to %s is in state %s", link.Endpoints()[0], state)
			}
		}
		return nil
	})
}

// dialLinks replaces the monitoring connections. They do not log in.
func (o *Observer) dialLinks(ctx context.Context, urls []string) error {
	o.closeLinks()
	for _, endpoint := range urls {
		link, err := harness.DialContext(ctx, endpoint, harness.Access{TLS: o.opts.TLS})
		if err != nil {
			return err
		}
		o.links = append(o.links, link)
	}
	return nil
}

func (o *Observer) closeLinks() {
	for _, link := range o.links {
		_ = link.Close() // nothing was sent
	}
	o.links = nil
}

// target is a client URL.
type target string

// Name is the host, which its certificate names.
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

// admit returns nil if the old cluster answers the client. It is asked before each write, because gRPC connects again by itself. A restored
// cluster can have the same ID, but its raft log begins again.
func (o *Observer) admit(ctx context.Context, client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	last := o.last.Load()
	status, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	if errors.Is(err, harness.ErrForeignCluster) {
		o.ledger.replace()
	}
	if err == nil && (o.closed.Load() || status.RaftAppliedIndex < last.Applied) {
		return errors.New("it is not known which cluster answers")
	}
	return err
}

// AwaitReady returns when the cluster may be broken.
func (o *Observer) AwaitReady(ctx context.Context) error {
	if err := o.running.AwaitFilled(ctx); err != nil {
		return err
	}
	now, err := o.look(ctx, o.opts.Endpoints) // by now its raft log is longer than that of any restored cluster
	if err == nil {
		o.last.Store(&now)
	}
	return err
}

// AwaitLost returns the time of the last acknowledged write when clients can no longer write, or another cluster answers them.
func (o *Observer) AwaitLost(ctx context.Context) (time.Time, error) {
	looked := time.Now()
	o.down = false
	err := await.Until(ctx, await.Condition{Name: "an outage", Interval: 100 * time.Millisecond}, func(ctx context.Context) error {
		for _, link := range o.links {
			link.ActiveConnection().Connect() // gRPC closes an idle connection
		}
		last, replaced := o.ledger.state()
		if replaced || time.Since(last) > quiet || time.Since(last) > brief && o.mostAreDown(ctx) {
			o.closed.Store(true)
			return nil
		}
		if time.Since(looked) > time.Second && time.Since(last) < brief {
			ctx, cancel := context.WithTimeout(ctx, brief) // the members may be down already, and only for a moment
			defer cancel()
			now, err := o.look(ctx, o.opts.Endpoints)
			if last := o.last.Load(); err == nil && now.Cluster == last.Cluster && now.Applied > last.Applied {
				o.last.Store(&now)
			}
			looked = time.Now()
		}
		return errors.New("clients can write all the time")
	})
	last, _ := o.ledger.state()
	return last, err
}

// mostAreDown reports whether so many members were down at once since the loss that the others had no quorum.
func (o *Observer) mostAreDown(ctx context.Context) bool {
	if o.down {
		return true
	}
	var down atomic.Int32
	var asking sync.WaitGroup
	for _, link := range o.links {
		asking.Go(func() {
			if isDown(ctx, link) {
				down.Add(1)
			}
		})
	}
	asking.Wait()
	o.down = ctx.Err() == nil && 2*int(down.Load()) >= len(o.links)
	return o.down
}

// isDown reports whether the connection to a member is broken, or a new one fails. A member that was started again accepts connections at
// once, long before it serves them. A machine without power breaks none.
func isDown(ctx context.Context, link *clientv3.Client) bool {
	if link.ActiveConnection().GetState() != connectivity.Ready {
		return true
	}
	parsed, err := url.Parse(link.Endpoints()[0])
	if err != nil {
		return false
	}
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", parsed.Host)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err != nil
}

// AwaitBack returns when a member has a leader again. stalled is set if most members were up all the time, or only out of reach; then the
// load goes on.
func (o *Observer) AwaitBack(ctx context.Context) (stalled bool, err error) {
	led := await.Condition{Name: "a member with a leader", Interval: 200 * time.Millisecond}
	err = await.Until(ctx, led, func(ctx context.Context) error {
		o.mostAreDown(ctx)
		now, err := o.look(ctx, o.opts.After)
		if err != nil {
			return err
		}
		_, replaced := o.ledger.state()
		last := o.last.Load()
		stalled = !replaced && now.position().Continues(last.position()) && (!o.down || now.Term == last.Term)
		if !stalled {
			return nil
		}
		o.last.Store(&now)
		ctx, cancel := context.WithTimeout(ctx, time.Second) // a member names its leader for a while after it has died
		defer cancel()
		return o.any(ctx, o.opts.After, func(ctx context.Context, client *clientv3.Client) error {
			_, err := client.Get(ctx, marker)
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
	o.closed.Store(false)
	return true, nil
}

// Continued reports whether the recovered cluster continued from its own data, rather than being restored from a backup. The revision and
// the applied index are those of the first write after the outage. A restore resets both.
func (o *Observer) Continued(cluster identity.ClusterID, revision int64, applied uint64) bool {
	_, replaced := o.ledger.state()
	position := verify.LogPosition{Cluster: cluster, Applied: applied}
	return !replaced && position.Continues(o.last.Load().position()) && revision > o.ledger.newest.Revision
}

// Stop ends the load and its ledger.
func (o *Observer) Stop(ctx context.Context) error {
	_, err := o.running.Stop(ctx)
	return err
}

// lookFor is how long look waits for further members when one has answered.
const lookFor = 300 * time.Millisecond

// look returns how the cluster is described by the member with a leader that has applied most.
func (o *Observer) look(ctx context.Context, endpoints []string) (best View, err error) {
	type answer struct {
		View
		err error
	}
	answers := make(chan answer, len(endpoints))
	for _, endpoint := range endpoints {
		go func() {
			view, err := o.ask(ctx, endpoint)
			answers <- answer{view, err}
		}()
	}
	var enough <-chan time.Time
	for range endpoints {
		select {
		case one := <-answers:
			err = errors.Join(err, one.err)
			if one.err == nil && enough == nil {
				enough = time.After(lookFor)
			}
			if one.Applied > best.Applied {
				best = one.View
			}
		case <-enough:
			return best, nil
		}
	}
	if best.Cluster != 0 {
		return best, nil
	}
	return best, err
}

func (o *Observer) ask(ctx context.Context, endpoint string) (View, error) {
	client, err := harness.DialContext(ctx, endpoint, harness.Access{TLS: o.opts.TLS, Login: o.opts.Login})
	if err != nil {
		return View{}, fmt.Errorf("%s: %w", endpoint, err)
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, err := client.Status(ctx, endpoint)
	if err == nil && status.Leader == 0 {
		err = errors.New("it has no leader")
	}
	if err != nil {
		return View{}, fmt.Errorf("%s: %w", endpoint, err)
	}
	return View{identity.ClusterID(status.Header.ClusterId), status.RaftTerm, status.RaftAppliedIndex}, nil
}

// any calls do with a client of one endpoint after the other until it succeeds.
func (o *Observer) any(ctx context.Context, endpoints []string, do func(context.Context, *clientv3.Client) error) error {
	var reasons []error
	for _, endpoint := range endpoints {
		err := func() error {
			client, err := harness.DialContext(ctx, endpoint, harness.Access{TLS: o.opts.TLS, Login: o.opts.Login})
			if err != nil {
				return err
			}
			defer client.Close() //nolint:errcheck // nothing is lost by closing
			ctx, cancel := context.WithTimeout(ctx, callWithin)
			defer cancel()
			return do(ctx, client)
		}()
		if err == nil {
			return nil
		}
		reasons = append(reasons, fmt.Errorf("%s: %w", endpoint, err))
	}
	return errors.Join(reasons...)
}

const callWithin = 5 * time.Second

package load

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

const (
	// ordinaryInterval is the time between two reads of the ordinary client, and between two of its writes.
	ordinaryInterval = 200 * time.Millisecond
	// failureSpacing is the longest time between two failures of one period. With one bad member of nine, they are 0.9 seconds apart.
	failureSpacing = 2 * time.Second
	// longPending is the time after which a canceled request is worth mentioning.
	longPending = 500 * time.Millisecond
	// ordinaryKey never exists.
	ordinaryKey = "/ordinary"
)

// OrdinaryClient is one long-lived client with all endpoints and the library's defaults, as an application has. It sends linearizable
// reads, and writes that change nothing, at a steady pace. It sends nothing while the writers are paused, and records nothing in the
// ledger, so it affects no verdict.
type OrdinaryClient struct {
	load   *Load
	client *clientv3.Client
	random *rand.Rand
	cancel context.CancelFunc
	done   chan struct{}
	sample ledger.Sample // read only after done is closed
}

// StartOrdinaryClient starts a client of the named members. The caller must stop it before it stops the workload.
func (l *Load) StartOrdinaryClient(ctx context.Context, members []string) (*OrdinaryClient, error) {
	ctx, cancel := context.WithCancel(ctx)
	o := &OrdinaryClient{load: l, random: rand.New(rand.NewPCG(l.options.Seed, 0)), cancel: cancel, done: make(chan struct{})}
	access := l.options.Access
	var err error
	o.client, err = clientv3.New(clientv3.Config{ //nolint:forbidigo // harness.Dial changes the defaults, and takes one endpoint
		Context:     ctx,
		Endpoints:   o.endpoints(members),
		TLS:         access.TLS,
		Username:    access.Login.User,
		Password:    access.Login.Password,
		DialTimeout: probeRequestTimeout,
		Logger:      zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(o.dial)},
	})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("start the ordinary client: %w", err)
	}
	go func() {
		defer close(o.done)
		for ctx.Err() == nil && l.pace.begin(ctx, time.Time{}) {
			requests, end := o.sendUntil(ctx, l.pace.nextPause())
			l.pace.end()
			o.sample.Add(summarize(requests, end))
		}
	}()
	return o, nil
}

// Follow replaces the client's endpoints after a change of the membership.
func (o *OrdinaryClient) Follow(members []string) { o.client.SetEndpoints(o.endpoints(members)...) }

// Stop cancels the pending requests, and returns what the client has seen.
func (o *OrdinaryClient) Stop() ledger.Sample {
	o.cancel()
	<-o.done
	_ = o.client.Close() // reports only the canceled context
	return o.sample
}

// endpoints returns URLs whose hosts are the members' names. Like a host name in production, a name outlasts a change of the member's
// address, and is in its certificate.
func (o *OrdinaryClient) endpoints(members []string) (urls []string) {
	scheme := "http://"
	if o.load.options.Access.TLS != nil {
		scheme = "https://"
	}
	for _, name := range members {
		urls = append(urls, scheme+net.JoinHostPort(name, harness.ClientPort))
	}
	return urls
}

// dial connects to the current address of the member that an endpoint names.
func (o *OrdinaryClient) dial(ctx context.Context, address string) (net.Conn, error) {
	name, _, _ := net.SplitHostPort(address)
	members := o.load.roster.list()
	i := slices.IndexFunc(members, func(m *member) bool { return m.Name() == name })
	if i < 0 {
		return nil, fmt.Errorf("%s is not a member", address)
	}
	endpoint, err := members[i].Endpoint(ctx)
	if err != nil {
		return nil, err
	}
	parsed, err := url.Parse(endpoint.Client)
	if err != nil {
		return nil, err
	}
	return new(net.Dialer).DialContext(ctx, "tcp", parsed.Host)
}

// ordinaryRequest is one request of the ordinary client.
type ordinaryRequest struct {
	sentAt   time.Time
	endedAt  time.Time
	isWrite  bool
	failed   bool
	canceled bool
}

// sendUntil sends requests until ctx is done or the pause begins. It then cancels the pending ones, and returns all in order.
func (o *OrdinaryClient) sendUntil(ctx context.Context, pause <-chan struct{}) (requests []*ordinaryRequest, end time.Time) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ticker := time.NewTicker(ordinaryInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return requests, time.Now().UTC()
		case <-pause:
			return requests, time.Now().UTC()
		case <-ticker.C:
		}
		// The client uses the members in turn. In a fixed order, an even number of them would each get only reads or only writes.
		writesFirst := o.random.IntN(2) == 0
		for _, isWrite := range []bool{writesFirst, !writesFirst} {
			request := &ordinaryRequest{sentAt: time.Now().UTC(), isWrite: isWrite}
			requests = append(requests, request)
			wg.Go(func() {
				err := o.send(ctx, isWrite)
				request.endedAt = time.Now().UTC()
				request.failed = err != nil
				request.canceled = err != nil && ctx.Err() != nil
			})
		}
	}
}

func (o *OrdinaryClient) send(ctx context.Context, isWrite bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	if isWrite {
		exists := clientv3.Compare(clientv3.Version(ordinaryKey), ">", impossibleVersion)
		_, err = o.client.Txn(ctx).If(exists).Then(clientv3.OpPut(ordinaryKey, "")).Commit()
	} else {
		_, err = o.client.Get(ctx, ordinaryKey)
	}
	return err
}

// summarize counts the requests that precede the first canceled one. Of the later ones, only the quick ones have a result, so counting them
// would understate the failures. end is the time of the cancellation.
func summarize(requests []*ordinaryRequest, end time.Time) (sample ledger.Sample) {
	for _, r := range requests {
		if r.canceled && end.Sub(r.sentAt) >= longPending {
			sample.Pending++
		}
	}
	if first := slices.IndexFunc(requests, func(r *ordinaryRequest) bool { return r.canceled }); first >= 0 {
		end = requests[first].sentAt
		requests = requests[:first]
	}
	var lastFailed time.Time // when that request was sent
	for _, r := range requests {
		count := &sample.Reads
		if r.isWrite {
			count = &sample.Writes
		}
		count.Sent++
		if !r.failed {
			continue
		}
		count.Failed++
		if r.sentAt.Sub(lastFailed) > failureSpacing {
			sample.Failures = append(sample.Failures, ledger.Failures{From: r.sentAt})
		}
		lastFailed = r.sentAt
		current := &sample.Failures[len(sample.Failures)-1]
		if r.endedAt.After(current.To) {
			current.To = r.endedAt
		}
		current.AtLeast = end.Sub(lastFailed) < failureSpacing
	}
	return sample
}

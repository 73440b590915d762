package observe

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
)

// statusGrace is how long status waits for further members after the first has responded.
const statusGrace = 300 * time.Millisecond

// status returns the cluster's ID, Raft term and applied index, as reported by the member with the highest applied index. It ignores
// members that have no leader.
func (o *Observer) status(ctx context.Context, endpoints []string) (best View, err error) {
	type response struct {
		View
		err error
	}
	responses := make(chan response, len(endpoints))
	for _, endpoint := range endpoints {
		go func() {
			view, err := o.memberStatus(ctx, endpoint)
			responses <- response{View: view, err: err}
		}()
	}
	var graceOver <-chan time.Time
	for range endpoints {
		select {
		case resp := <-responses:
			err = errors.Join(err, resp.err)
			if resp.err == nil && graceOver == nil {
				graceOver = time.After(statusGrace)
			}
			if resp.Applied > best.Applied {
				best = resp.View
			}
		case <-graceOver:
			return best, nil
		}
	}
	if best.Cluster != 0 {
		return best, nil
	}
	return best, err
}

// memberStatus returns the view of one member. It fails if the member has no leader.
func (o *Observer) memberStatus(ctx context.Context, endpoint string) (View, error) {
	client, err := harness.DialContext(ctx, endpoint, harness.Access{TLS: o.opts.TLS, Login: o.opts.Login})
	if err != nil {
		return View{}, fmt.Errorf("%s: %w", endpoint, err)
	}
	defer client.Close() //nolint:errcheck // every request has completed
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, err := memberstatus.Read(ctx, client, endpoint)
	if err == nil && status.Leader == 0 {
		err = errors.New("the member has no leader")
	}
	if err != nil {
		return View{}, fmt.Errorf("%s: %w", endpoint, err)
	}
	return View{Cluster: status.Cluster, Term: status.Term, Applied: status.Applied}, nil
}

// tryEach calls request with a client for each endpoint in turn, until it succeeds.
func (o *Observer) tryEach(ctx context.Context, endpoints []string, request func(context.Context, *clientv3.Client) error) error {
	var errs []error
	for _, endpoint := range endpoints {
		err := func() error {
			client, err := harness.DialContext(ctx, endpoint, harness.Access{TLS: o.opts.TLS, Login: o.opts.Login})
			if err != nil {
				return err
			}
			defer client.Close() //nolint:errcheck // every request has completed
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			return request(ctx, client)
		}()
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", endpoint, err))
	}
	return errors.Join(errs...)
}

// requestTimeout limits each attempt of tryEach.
const requestTimeout = 5 * time.Second

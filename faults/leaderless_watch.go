package faults

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// watchCancelTimeout returns how long a member without a leader may take to cancel a watch that requires one. etcd cancels it after three
// election timeouts (server/etcdserver/api/v3rpc/interceptor.go, monitorLeader).
func watchCancelTimeout(m *harness.Member) time.Duration {
	return max(10*time.Second, 5*m.ElectionTimeout())
}

// errWatchOpen is the reason to keep waiting for a watch to be canceled.
var errWatchOpen = errors.New("the watch is still open")

// leaderlessWatches are two watches on a member that is losing its leader. The member must cancel the watch that requires a leader, and
// keep the other watch open. Each channel receives the error that ends its watch.
type leaderlessWatches struct {
	member        string
	timeout       time.Duration // for the member to cancel the watch that requires a leader
	requireLeader <-chan error
	plain         <-chan error
	cancel        context.CancelFunc
}

func startLeaderlessWatches(ctx context.Context, m *harness.Member, client *clientv3.Client) leaderlessWatches {
	ctx, cancel := context.WithCancel(ctx)
	return leaderlessWatches{
		member:        m.Name(),
		timeout:       watchCancelTimeout(m),
		requireLeader: startWatch(clientv3.WithRequireLeader(ctx), client),
		plain:         startWatch(ctx, client),
		cancel:        cancel,
	}
}

// startWatch starts a watch and returns a channel that receives the error that ends it. It uses the gRPC API directly, because the client
// library restarts a watch that has ended.
func startWatch(ctx context.Context, client *clientv3.Client) <-chan error {
	done := make(chan error, 1)
	go func() {
		stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(ctx)
		if err == nil {
			err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
				CreateRequest: &pb.WatchCreateRequest{Key: []byte("etcd-drill-probe")},
			}})
		}
		for err == nil {
			_, err = stream.Recv()
		}
		done <- err
	}()
	return done
}

// violation describes how the member mishandled the watches, or returns "" if it did not. Call it after the member has lost its leader. If
// the member becomes unreachable or regains a leader during the check, that is not a violation.
func (w leaderlessWatches) violation(ctx context.Context, probe *harness.Probe) string {
	select {
	case err := <-w.plain:
		if errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader) {
			return fmt.Sprintf("%s lost its leader and canceled a watch that does not require a leader", w.member)
		}
	default:
	}
	err := await.Until(ctx, await.Condition{Name: "a watch to be canceled", Timeout: w.timeout}, func(ctx context.Context) error {
		select {
		case <-w.requireLeader: //nolint:errcheck // any error means that the watch has ended
			return nil
		default:
		}
		if err := checkLeaderless(ctx, probe); err != nil {
			return await.Permanent(err)
		}
		return errWatchOpen
	})
	if !errors.Is(err, errWatchOpen) || ctx.Err() != nil {
		return ""
	}
	return fmt.Sprintf("%s had no leader for more than %s but did not cancel a watch that requires a leader", w.member, w.timeout)
}

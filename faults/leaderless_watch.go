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

const (
	// unreadWithin is how long a member that answers, and has no leader, may leave local reads unanswered. A slow disk delays one.
	unreadWithin = 10 * time.Second
	// endsWithin is how long a watch that needs a leader may go on without one. etcd ends it after three election timeouts
	// (server/etcdserver/api/v3rpc/interceptor.go, monitorLeader).
	endsWithin = 10 * time.Second
)

// errUnread marks a member that answers, and has no leader, and does not answer a local read.
var errUnread = errors.New("a serializable read fails")

// watches are two watches of a member that loses its leader. A member without a leader must end the one that needs a leader, and no other.
type watches struct {
	member     string
	needs, not <-chan error // why the watch has ended
	end        context.CancelFunc
}

func watchAlone(ctx context.Context, m *harness.Member, client *clientv3.Client) watches {
	ctx, end := context.WithCancel(ctx)
	return watches{member: m.Name(), needs: watch(clientv3.WithRequireLeader(ctx), client), not: watch(ctx, client), end: end}
}

// watch returns why a watch has ended. It uses the API itself, because the client library begins a watch again that has ended.
func watch(ctx context.Context, client *clientv3.Client) <-chan error {
	ended := make(chan error, 1)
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
		ended <- err
	}()
	return ended
}

// wrong says what the member did wrong with the watches, and is empty if it did nothing wrong. Call it when the member has no leader, as
// alone tells.
func (w watches) wrong(ctx context.Context, alone func(context.Context) error) string {
	select {
	case err := <-w.not:
		if errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader) {
			return fmt.Sprintf("%s lost its leader and ended a watch that needs none", w.member)
		}
	default:
	}
	err := await.Until(ctx, await.Condition{Name: "the end of a watch", Timeout: endsWithin}, func(ctx context.Context) error {
		select {
		case <-w.needs: //nolint:errcheck // whatever ended it
			return nil
		default:
		}
		if err := alone(ctx); err != nil {
			return await.Permanent(err)
		}
		return errGoesOn
	})
	if !errors.Is(err, errGoesOn) || ctx.Err() != nil {
		return ""
	}
	return fmt.Sprintf("%s had no leader for more than %s and did not end a watch that needs one", w.member, endsWithin)
}

var errGoesOn = errors.New("the watch goes on")

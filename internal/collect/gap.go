package collect

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// GapSpec lists compacted revisions, which a member must reject.
type GapSpec struct {
	Ranges []int64 // the revisions of serializable ranges
	Watch  int64   // the first revision of a watch; if the member has not reached it, ReadGap waits
}

// Gap holds the answers of a member to the requests of a GapSpec.
type Gap struct {
	Answered       []int64 // ranges that were not rejected
	WatchCompacted int64   // the compaction point with which the watch was cancelled; 0 if it was not
}

// ReadGap requests compacted revisions from one member. It returns every error except ErrCompacted, which is the expected rejection.
func ReadGap(ctx context.Context, client *clientv3.Client, spec GapSpec) (Gap, error) {
	var gap Gap
	for _, rev := range spec.Ranges {
		_, err := client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithRev(rev), clientv3.WithCountOnly())
		switch {
		case err == nil:
			gap.Answered = append(gap.Answered, rev)
		case !errors.Is(err, rpctypes.ErrCompacted):
			return gap, fmt.Errorf("read at compacted revision %d: %w", rev, err)
		}
	}
	var err error
	if gap.WatchCompacted, err = watchRefusal(ctx, client, spec.Watch); err != nil {
		return gap, fmt.Errorf("watch from compacted revision %d: %w", spec.Watch, err)
	}
	return gap, nil
}

// watchRefusal returns the compaction point with which a watch is cancelled, or 0 if the watch receives an event.
func watchRefusal(ctx context.Context, client *clientv3.Client, from int64) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for resp := range client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from)) {
		switch {
		case resp.CompactRevision != 0:
			return resp.CompactRevision, nil
		case resp.Err() != nil || len(resp.Events) > 0:
			return 0, resp.Err()
		}
	}
	return 0, errors.Join(errors.New("it ended without a reason"), context.Cause(ctx))
}

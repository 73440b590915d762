package collect

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
)

// GapSpec lists requests for compacted revisions, all of which a member must reject.
type GapSpec struct {
	Ranges []int64 // revisions at which to send a serializable range request
	Watch  int64   // start revision of a watch; ReadGap blocks if the member has not reached it
}

// Gap describes how a member responded to the requests of a GapSpec.
type Gap struct {
	Served         []int64 // revisions of the range requests that were not rejected
	WatchCompacted int64   // compaction revision with which the watch was canceled; 0 if it was not canceled
}

// ReadGap sends the requests in spec to one member. etcd's ErrCompacted is the expected rejection; any other error is returned.
func ReadGap(ctx context.Context, client *clientv3.Client, spec GapSpec) (Gap, error) {
	var gap Gap
	for _, rev := range spec.Ranges {
		_, err := client.Get(ctx, keypage.FirstKey,
			clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithRev(rev), clientv3.WithCountOnly())
		switch {
		case err == nil:
			gap.Served = append(gap.Served, rev)
		case !errors.Is(err, rpctypes.ErrCompacted):
			return gap, fmt.Errorf("read at compacted revision %d: %w", rev, err)
		}
	}
	compacted, err := watchCompactRevision(ctx, client, spec.Watch)
	if err != nil {
		return gap, fmt.Errorf("watch from compacted revision %d: %w", spec.Watch, err)
	}
	gap.WatchCompacted = compacted
	return gap, nil
}

// watchCompactRevision starts a watch at revision from. It returns the compaction revision with which the member cancels the watch, or 0 if
// the watch receives an event.
func watchCompactRevision(ctx context.Context, client *clientv3.Client, from int64) (int64, error) {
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
	return 0, errors.Join(errWatchClosed, context.Cause(ctx))
}

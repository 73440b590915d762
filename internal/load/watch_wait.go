package load

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/etcd/keypage"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

const (
	// stallTimeout is how long a member may report that it has applied a revision without sending it to a watch. A healthy member needs
	// milliseconds, or a few seconds on a busy machine.
	stallTimeout = 20 * time.Second
	// unreachableTimeout is how long a member may fail to respond before waitForEvents gives up.
	unreachableTimeout = 3 * time.Second
)

// errUnreachable indicates that a member did not respond, so missing events or responses are not evidence of a defect.
var errUnreachable = errors.New("the member is not responding")

// waitForEvents waits until a watch has reached revision. The position function returns the revision that the watch has reached, and a
// permanent error if the watch has ended.
//
// While it waits, waitForEvents polls the member's own revision. If the member keeps reporting that it has the revision for stallTimeout,
// waitForEvents returns a non-zero ledger.Stall together with an error.
func waitForEvents(
	ctx context.Context, client *clientv3.Client, member string, revision int64, position func() (int64, error),
) (stall ledger.Stall, err error) {
	lastResponse := time.Now()
	var stalledFor time.Duration // how long the member has continuously reported that it has the revision
	condition := await.Condition{Name: fmt.Sprintf("a watch on %s to receive revision %d", member, revision)}
	err = await.Until(ctx, condition, func(ctx context.Context) error {
		reached, err := position()
		if reached >= revision {
			return nil
		}
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		resp, err := client.Get(ctx, keypage.FirstKey, clientv3.WithSerializable(), clientv3.WithCountOnly())
		now := time.Now()
		switch {
		case err != nil && now.Sub(lastResponse) > unreachableTimeout:
			return await.Permanent(fmt.Errorf("%w: %w", errUnreachable, err))
		case err != nil:
			stalledFor = 0
			return err
		case resp.Header.GetRevision() < revision:
			stalledFor = 0
		default:
			// Count at most one second per poll. A longer gap suggests that this process was suspended, which is not the member's fault.
			stalledFor += min(now.Sub(lastResponse), time.Second)
		}
		if stalledFor > stallTimeout {
			stall = ledger.Stall{Revision: revision, Waited: stallTimeout}
			return await.Permanent(fmt.Errorf("the watch is at revision %d, although the member has been at revision %d for %s",
				reached, revision, stallTimeout))
		}
		lastResponse = now
		return fmt.Errorf("the watch is at revision %d", reached)
	})
	return stall, err
}

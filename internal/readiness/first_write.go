package readiness

import (
	"context"
	"errors"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/memberstatus"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// FirstWrite is the first write to a cluster that others recover.
type FirstWrite struct {
	Canary verify.Canary
	Sent   time.Time
	// Applied is the number of raft entries that the member had applied just after it.
	Applied uint64
}

// WasEmpty reports whether the cluster came back without data, if the old one was at this revision before. Each revision takes a raft
// entry, and the raft log begins again with a restore: if there are more revisions than entries, some are those of a backup.
func (c FirstWrite) WasEmpty(before int64) bool {
	began, entries := c.Canary.Revision-1, int64(c.Applied)
	return began == 1 && before > 1 || began <= entries && before > entries
}

// AwaitComeback writes to all endpoints until one acknowledges.
func AwaitComeback(ctx context.Context, endpoints []string, access harness.Access, runID string) (FirstWrite, error) {
	written, err := race(ctx, endpoints, func(ctx context.Context, endpoint string) (FirstWrite, error) {
		return writeAgain(ctx, endpoint, access, runID)
	})
	if len(written) == 0 {
		return FirstWrite{}, err
	}
	return written[0], nil
}

// writeAgain returns when the endpoint has acknowledged the canary. A write whose outcome is unknown is not made twice.
func writeAgain(ctx context.Context, endpoint string, access harness.Access, runID string) (back FirstWrite, err error) {
	client, err := harness.DialContext(ctx, endpoint, access)
	if err != nil {
		return back, err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	key := Key(runID)
	missing := clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	err = await.Until(ctx, await.Condition{Name: "a write at " + endpoint}, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if status, err := memberstatus.Read(ctx, client, endpoint); err != nil || status.Leader == 0 {
			return errors.Join(err, errors.New("it knows no leader"))
		}
		back.Sent = time.Now()
		response, err := client.Txn(ctx).If(missing).Then(clientv3.OpPut(key, runID)).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return err
		}
		back.Canary = verify.Canary{Key: ledger.Key(key), Acknowledged: true, Revision: response.Header.Revision}
		if !response.Succeeded {
			back.Canary.Revision = response.Responses[0].GetResponseRange().Kvs[0].ModRevision
		}
		status, err := memberstatus.Read(ctx, client, endpoint)
		if err == nil {
			back.Applied = status.Applied
		}
		return err
	})
	return back, err
}

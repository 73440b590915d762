package collect

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// history watches all keys from the compaction point until it receives the write of ReadSpec.Later.
//
// No other event proves the end of the history: before 3.4.25 and 3.5.8, etcd answers a progress request before it has sent all events
// (etcd issue 15220), and a manipulated record can have any revision.
func (r *reading) history(ctx context.Context) error {
	from := max(r.spec.Compacted+1, 1)
	if r.spec.History == nil || from > r.spec.Revision {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	h := hearing{reading: r}
	// The client joins fragments, so that all events of a revision arrive together.
	for resp := range r.client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithFragment()) {
		if done, err := h.take(resp); done || err != nil {
			return err
		}
	}
	return h.incomplete(errors.Join(errors.New("the watch ended without a reason"), context.Cause(ctx)))
}

// hearing is the state of a watch that reads the history.
type hearing struct {
	*reading
	last int64 // revision of the last record
	sub  int64 // of the next record of that revision
}

// take keeps the records of a response. It returns true if the response contains the later write.
func (h *hearing) take(resp clientv3.WatchResponse) (bool, error) {
	if err := resp.Err(); err != nil {
		if resp.CompactRevision != 0 {
			return false, fmt.Errorf("the member has compacted up to revision %d: %w", resp.CompactRevision, err)
		}
		return false, h.incomplete(err)
	}
	if err := h.sameMember(resp.Header); err != nil {
		return false, err
	}
	for _, event := range resp.Events {
		if event.Kv.ModRevision > h.spec.Revision {
			if string(event.Kv.Key) == h.spec.Later {
				return true, nil
			}
			continue
		}
		if err := h.keep(event); err != nil {
			return false, err
		}
	}
	return false, nil
}

func (h *hearing) keep(event *clientv3.Event) error {
	kv := event.Kv
	h.result.Disordered = h.result.Disordered || kv.ModRevision < h.last
	if kv.ModRevision != h.last {
		h.last, h.sub = kv.ModRevision, 0
	}
	record := ledger.RecordOf(kv, event.Type == clientv3.EventTypeDelete, h.digest)
	record.Sub = h.sub
	if err := h.spec.History(record); err != nil {
		return fmt.Errorf("keep record %d/%d: %w", record.Rev, record.Sub, err)
	}
	h.sub++
	h.result.Records++
	return nil
}

// incomplete adds the progress of the watch to an error.
func (h *hearing) incomplete(cause error) error {
	return fmt.Errorf("%w; %d records came, the last of revision %d", cause, h.result.Records, h.last)
}

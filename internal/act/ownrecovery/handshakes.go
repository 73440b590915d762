package ownrecovery

import (
	"context"
	"io"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/act/userscript"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// RetryTimeout is how long a client may repeat a rejected handshake before it counts as stuck. Most etcdctl commands give up after
// 5 seconds, which lets a script try something else, but `snapshot save` never does (etcdctl/ctlv3/command/snapshot_command.go).
const RetryTimeout = 7 * time.Second

// Handshakes follows the TLS handshakes that a member rejects.
type Handshakes struct {
	openLog func(context.Context) (io.ReadCloser, error)
	earlier int // how many the log had at the start
}

// FollowHandshakes starts at the current end of the member's log.
func FollowHandshakes(ctx context.Context, openLog func(context.Context) (io.ReadCloser, error)) Handshakes {
	h := Handshakes{openLog: openLog}
	h.earlier = len(h.Rejected(ctx))
	return h
}

// Rejected returns the error of each handshake that has been rejected since the start. A log that cannot be read shows none.
func (h Handshakes) Rejected(ctx context.Context) []string {
	log, err := h.openLog(ctx)
	if err != nil {
		return nil
	}
	defer log.Close()                               //nolint:errcheck // read-only
	text, _ := bounded.ReadAll(log, bounded.Record) // without the log, the code's own result stands
	all := userscript.TLSErrors(text)
	return all[min(h.earlier, len(all)):]
}

// AwaitStuck returns true when rejections have gone on for the timeout, during which nothing was written to the backup's directory. It
// returns false when the context is done.
func (h Handshakes) AwaitStuck(ctx context.Context, dir string, timeout time.Duration) bool {
	var since, lastChange time.Time
	for seen := 0; await.Pause(ctx, min(timeout, time.Second)) == nil; {
		count := len(h.Rejected(ctx))
		if count <= seen {
			continue
		}
		seen = count
		if changed := LastChange(ctx, dir); since.IsZero() || changed.After(lastChange) {
			since = time.Now()
			lastChange = changed
		} else if time.Since(since) >= timeout {
			return true
		}
	}
	return false
}

package readiness

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// ErrLostWAL indicates that acknowledged writes are missing from the members' WALs. It wraps ErrNotServing.
var ErrLostWAL = fmt.Errorf("%w because acknowledged writes were lost during the restart", ErrNotServing)

// DiagnoseLostWAL diagnoses err, a failure to restart the cluster after an outage that began at since. It returns an error that wraps
// ErrLostWAL if a majority of the members restarted with fewer WAL entries than half the number of acknowledged writes. Otherwise it
// returns err.
//
// Each write is a separate entry, and is acknowledged only once a majority has it in the WAL. The threshold is one half because the
// commit index that a member logs can lag behind its WAL.
func DiagnoseLostWAL(ctx context.Context, cluster *harness.Cluster, since time.Time, acknowledged int64, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	var walEnds []string
	for _, m := range cluster.Members() {
		if index, restarted := readRestartIndex(ctx, m, since); restarted && 2*index < acknowledged {
			walEnds = append(walEnds, fmt.Sprintf("%s's WAL ends at entry %d", m.Name(), index))
		}
	}
	if len(walEnds) <= cluster.Size()/2 {
		return err
	}
	return fmt.Errorf("%w: %d writes were acknowledged, but the WALs have too few entries (%s)",
		ErrLostWAL, acknowledged, strings.Join(walEnds, ", "))
}

// readRestartIndex returns the commit index that the member logged at its latest restart after since. restarted is false if the log
// shows no such restart or cannot be read.
func readRestartIndex(ctx context.Context, m *harness.Member, since time.Time) (index int64, restarted bool) {
	logs, err := m.Logs(ctx)
	if err != nil {
		return 0, false
	}
	defer logs.Close() //nolint:errcheck // read-only
	text, err := bounded.ReadAll(logs, bounded.Record)
	if err != nil {
		return 0, false
	}
	return lastRestartIndex(string(text), since)
}

// lastRestartIndex returns the commit index that a member found in its WAL at its latest restart after since. It parses the message logged
// by bootstrapWALFromSnapshot in server/etcdserver/bootstrap.go.
func lastRestartIndex(log string, since time.Time) (index int64, restarted bool) {
	for line := range strings.Lines(log) {
		var start struct {
			TS    string `json:"ts"`
			Index int64  `json:"commit-index"`
		}
		if !strings.Contains(line, `"restarting local member"`) || json.Unmarshal([]byte(line), &start) != nil {
			continue
		}
		// etcd writes the zone offset without a colon, unlike RFC 3339 (client/pkg/logutil/zap.go).
		if at, err := time.Parse("2006-01-02T15:04:05Z0700", start.TS); err == nil && at.After(since) {
			index = start.Index
			restarted = true
		}
	}
	return index, restarted
}

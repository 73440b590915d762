package readiness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

// ErrLostLog marks a cluster whose write-ahead logs lack acknowledged writes.
var ErrLostLog = fmt.Errorf("acknowledged writes are gone after the restart: %w", ErrNotServing)

// OrLostLog returns an error that wraps ErrLostLog if members do not come back after an outage at this time, and the logs of most of them
// end before half of the acknowledged writes. Otherwise it returns err. Each write is an entry of its own, and is acknowledged when
// most members have it in their logs. The index that a member prints can be some entries behind its log, hence the half.
func OrLostLog(ctx context.Context, cluster *harness.Cluster, since time.Time, acknowledged int64, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	var ends []string
	for _, m := range cluster.Members() {
		if index, began := beganAt(ctx, m, since); began && 2*index < acknowledged {
			ends = append(ends, fmt.Sprintf("that of %s at entry %d", m.Name(), index))
		}
	}
	if len(ends) <= cluster.Size()/2 {
		return err
	}
	return fmt.Errorf("%w: there were %d, and the write-ahead logs end before them, %s", ErrLostLog, acknowledged, strings.Join(ends, ", "))
}

func beganAt(ctx context.Context, m *harness.Member, since time.Time) (index int64, began bool) {
	logs, err := m.Logs(ctx)
	if err != nil {
		return 0, false
	}
	defer logs.Close() //nolint:errcheck // reading is all that was wanted
	text, err := io.ReadAll(logs)
	if err != nil {
		return 0, false
	}
	return lastStart(string(text), since)
}

// lastStart returns the last committed entry that a member found in its write-ahead log when it was last started, if that was after this
// time (server/etcdserver/bootstrap.go, bootstrapWALFromSnapshot).
func lastStart(log string, since time.Time) (index int64, began bool) {
	for line := range strings.Lines(log) {
		var start struct {
			TS    time.Time `json:"ts"`
			Index int64     `json:"commit-index"`
		}
		if strings.Contains(line, `"restarting local member"`) && json.Unmarshal([]byte(line), &start) == nil && start.TS.After(since) {
			index, began = start.Index, true
		}
	}
	return index, began
}

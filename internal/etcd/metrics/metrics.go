// Package metrics reads the Prometheus metrics that a member serves at its client URL.
package metrics

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/dialing"
)

// maxBytes limits the size of a response. A busy member returns a few hundred KiB.
const maxBytes = 16 << 20

// Sample holds the value of each series, by its name and labels as the member writes them.
type Sample map[string]float64

// Read returns the member's current metrics. dialer and config may be nil.
func Read(ctx context.Context, dialer dialing.Dialer, clientURL string, config *tls.Config) (Sample, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, clientURL+"/metrics", nil)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	response, err := dialing.HTTPClient(dialer, config).Do(request)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("read metrics from %s: %s", clientURL, response.Status)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxBytes))
	if err != nil {
		return nil, fmt.Errorf("read metrics from %s: %w", clientURL, err)
	}
	return Parse(string(text)), nil
}

// Parse returns the series in a response that has the Prometheus text format.
func Parse(text string) Sample {
	sample := Sample{}
	for line := range strings.Lines(text) {
		series, number, _ := strings.Cut(strings.TrimSpace(line), " ")
		if value, err := strconv.ParseFloat(number, 64); err == nil { // skips comments, and labels with spaces, which no caller needs
			sample[series] = value
		}
	}
	return sample
}

// Peers returns the IDs of the peers that a member is connected to (activePeers in etcd's server/etcdserver/api/rafthttp/metrics.go).
func Peers[ID ~uint64](s Sample, member ID) map[ID]bool {
	peers := map[ID]bool{}
	prefix := fmt.Sprintf(`etcd_network_active_peers{Local="%x",Remote="`, uint64(member))
	for series, value := range s {
		remote, isPeer := strings.CutPrefix(series, prefix)
		if id, err := strconv.ParseUint(strings.TrimSuffix(remote, `"}`), 16, 64); isPeer && err == nil && value > 0 {
			peers[ID(id)] = true
		}
	}
	return peers
}

// History is what a member has counted since it started. It does not show when anything happened.
type History struct {
	// Started is zero if it is unknown.
	Started time.Time
	// Syncs is the number of WAL syncs, and SyncTime their total duration.
	Syncs    int
	SyncTime time.Duration
	// SlowSyncs is the number of syncs that took more than a second, which etcd also logs. The slowest took more than Slowest.
	SlowSyncs int
	Slowest   time.Duration
	// LeaderChanges excludes the first leader.
	LeaderChanges int
}

// History returns the member's counters.
func (s Sample) History() History {
	const syncs = "etcd_disk_wal_fsync_duration_seconds"
	h := History{
		Syncs:         int(s[syncs+"_count"]),
		SyncTime:      time.Duration(s[syncs+"_sum"] * float64(time.Second)),
		LeaderChanges: max(int(s["etcd_server_leader_changes_seen_total"])-1, 0),
	}
	if started := s["process_start_time_seconds"]; started > 0 {
		h.Started = time.Unix(int64(started), 0)
	}
	for i, bound := range []string{"1.024", "2.048", "4.096", "8.192"} { // the histogram's last buckets
		if faster, found := s[syncs+`_bucket{le="`+bound+`"}`]; found && int(faster) < h.Syncs {
			h.SlowSyncs = max(h.SlowSyncs, h.Syncs-int(faster))
			h.Slowest = time.Second << i
		}
	}
	return h
}

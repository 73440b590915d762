package metrics

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestRead(t *testing.T) {
	member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.512"} 90
etcd_disk_wal_fsync_duration_seconds_bucket{le="1.024"} 97
etcd_disk_wal_fsync_duration_seconds_bucket{le="2.048"} 99
etcd_disk_wal_fsync_duration_seconds_bucket{le="4.096"} 100
etcd_disk_wal_fsync_duration_seconds_bucket{le="8.192"} 100
etcd_disk_wal_fsync_duration_seconds_sum 12.5
etcd_disk_wal_fsync_duration_seconds_count 100
etcd_network_active_peers{Local="a1",Remote="b2"} 1
etcd_network_active_peers{Local="a1",Remote="c3"} 0
etcd_network_active_peers{Local="b2",Remote="d4"} 1
etcd_server_leader_changes_seen_total 3
process_start_time_seconds 1.70000000025e+09
`) // the test fails without it
	}))
	defer member.Close()
	sample, err := Read(t.Context(), nil, member.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := History{
		Started:       time.Unix(1.7e9, 0),
		Syncs:         100,
		SyncTime:      12500 * time.Millisecond,
		SlowSyncs:     3,
		Slowest:       2 * time.Second,
		LeaderChanges: 2,
	}
	if got := sample.History(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := Peers(sample, uint64(0xa1)); !maps.Equal(got, map[uint64]bool{0xb2: true}) {
		t.Errorf("got the peers %v, want only b2", got)
	}
}

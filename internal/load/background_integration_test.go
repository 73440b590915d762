//go:build integration

package load

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// idleWatchCount is the number of idle and future watches that a Background keeps on each member.
const idleWatchCount = 4

// awaitMetric waits until the member's metrics have the line.
func awaitMetric(t *testing.T, m *loadtest.Member, name string, value int) {
	t.Helper()
	line := fmt.Sprintf("\netcd_debugging_mvcc_%s %d\n", name, value)
	check(t, await.Until(t.Context(), await.Condition{Name: line, Timeout: time.Minute}, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.URL()+"/metrics", nil)
		check(t, err)
		request.Close = true
		resp, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer resp.Body.Close() //nolint:errcheck // it has been read
		metrics, err := io.ReadAll(resp.Body)
		if err == nil && !strings.Contains(string(metrics), line) {
			return fmt.Errorf("%s is not %d", name, value)
		}
		return err
	}))
}

func TestBackgroundFollowsARestartAndCommitsNothing(t *testing.T) {
	t.Parallel()
	m := loadtest.StartMember(t)
	committed := func() uint64 {
		status, err := pb.NewMaintenanceClient(m.Dial(t).ActiveConnection()).Status(t.Context(), &pb.StatusRequest{})
		check(t, err)
		return status.RaftIndex
	}
	observer := &Observer{}
	options := BackgroundOptions{Targets: []Target{m}, Observer: observer, Suits: func(string) bool { return true }}
	first := StartBackground(t.Context(), options)
	defer first.Stop()
	awaitMetric(t, m, "watcher_total", idleWatchCount)

	m.Kill(t)
	m.Start(t)
	awaitMetric(t, m, "watcher_total", idleWatchCount)
	first.Stop()
	awaitMetric(t, m, "watch_stream_total", 0)

	_, err := m.Dial(t).Put(t.Context(), "key", "value") // follows the entries of the start
	check(t, err)
	before := committed()
	second := StartBackground(t.Context(), options)
	defer second.Stop()
	awaitMetric(t, m, "watcher_total", idleWatchCount)
	second.Stop()
	if after := committed(); after != before {
		t.Errorf("the Raft index went from %d to %d", before, after)
	}
	checkKinds(t, observer)
}

func TestBackgroundLeavesAnOldMemberAlone(t *testing.T) {
	t.Parallel()
	m := loadtest.StartMember(t)
	asked := make(chan string, 1)
	b := StartBackground(t.Context(), BackgroundOptions{Targets: []Target{m}, Observer: &Observer{}, Suits: func(version string) bool {
		asked <- version
		return false
	}})
	defer b.Stop()
	if version := <-asked; !strings.HasPrefix(version, "3.") {
		t.Errorf("got the version %q", version)
	}
	// The member has no stream at first in any case, so wait until clients that started later have opened theirs.
	later := StartBackground(t.Context(), BackgroundOptions{Targets: []Target{m}, Observer: &Observer{}, Suits: func(string) bool {
		return true
	}})
	defer later.Stop()
	awaitMetric(t, m, "watcher_total", idleWatchCount)
	later.Stop()
	awaitMetric(t, m, "watch_stream_total", 0)
}

func TestSlowWatchesRecordEveryEvent(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	recorder := NewRecorder(digestKey(), nil)
	check(t, recorder.Begin(ctx, client))
	workload := &Load{recorder: recorder, readers: &readers{hasBaseline: make(chan struct{})}}
	close(workload.readers.hasBaseline)
	b := StartBackground(ctx, BackgroundOptions{Targets: []Target{m}, Observer: &Observer{}, Suits: func(string) bool { return true }})
	defer b.Stop()
	b.Follow(workload)
	const slowWatches = 3
	awaitMetric(t, m, "watcher_total", idleWatchCount+slowWatches)

	const puts = 100
	for range puts {
		_, err := client.Put(ctx, "key", strings.Repeat("x", 1024))
		check(t, err)
	}
	check(t, await.Until(ctx, await.Condition{Name: "all events", Timeout: time.Minute}, func(context.Context) error {
		if got := recorder.eventCount.Load(); got != slowWatches*puts {
			return fmt.Errorf("%d so far", got)
		}
		return nil
	}))
	b.Stop()
	if watches := recorder.History().Watches; len(watches) != slowWatches || watches[0].Last != m.Revision(t) {
		t.Errorf("got %+v, want %d watches that have reached the last put", watches, slowWatches)
	}
}

// An open stream would delay the member's graceful shutdown by 7 seconds.
func TestUnconfirmedWatcherLeavesNoStream(t *testing.T) {
	t.Parallel()
	m := loadtest.StartMember(t)
	client := m.Dial(t)
	_, err := memberRevision(t.Context(), client) // connects
	check(t, err)
	m.Signal(t, syscall.SIGSTOP)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if w, err := NewWatcher(ctx, client, WatchSpec{From: 1}); err == nil { // the signal took effect late
		w.Close()
	}
	m.Signal(t, syscall.SIGCONT)
	_, err = client.Put(t.Context(), "key", "value") // follows the watch on the connection
	check(t, err)
	awaitMetric(t, m, "watch_stream_total", 0)
}

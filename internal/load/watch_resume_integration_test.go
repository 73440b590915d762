//go:build integration

package load

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/load/loadtest"
	"github.com/etcd-drill/etcd-drill/internal/sys/loopback"
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
	"github.com/etcd-drill/etcd-drill/internal/verify/model"
)

// TestResumedWatchesHaveNoViolations runs short watches during a workload and drops their connections. About half start at the current
// revision, and the others resume where the previous watch stopped. Set WATCHES to change the number of watches.
func TestResumedWatchesHaveNoViolations(t *testing.T) {
	count, err := strconv.Atoi(cmp.Or(os.Getenv("WATCHES"), "40"))
	check(t, err)
	m := loadtest.StartMember(t)
	writes := newMemLedger()
	dir := t.TempDir()
	scratch := func() (ledger.Spill, error) { return os.CreateTemp(dir, "recorder-") }
	recorder := NewRecorder(digestKey(), scratch)
	l, err := Start(t.Context(), Options{
		Targets:   []Target{m},
		Ledger:    writes,
		Seed:      7,
		DigestKey: digestKey(),
		Recorder:  recorder,
		LeaseTTL:  time.Hour,
	})
	check(t, err)
	var started atomic.Int64
	work, ctx := errgroup.WithContext(t.Context())
	for range 4 {
		work.Go(func() error {
			for from := int64(0); started.Add(1) <= int64(count); {
				last, err := watchWithDisconnects(ctx, recorder, m, from)
				if err != nil {
					return err
				}
				from = last + 1
				if started.Load()%2 == 0 {
					from = 0
				}
			}
			return nil
		})
	}
	check(t, work.Wait())
	_, err = l.Stop(t.Context())
	check(t, err)
	history := recorder.History()
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(writes.buffer.Bytes())), nil }
	result, err := model.Judge(ledger.ReadEntries(open), history, scratch)
	check(t, err)
	if result.Watches < count || result.Events == 0 || len(result.Violations) > 0 {
		t.Errorf("got %d watches, %d events and violations %+v, want at least %d watches, some events and no violations",
			result.Watches, result.Events, result.Violations, count)
	}
}

// watchWithDisconnects runs one watch, drops its connection once or twice, and returns the last revision that it received.
func watchWithDisconnects(ctx context.Context, recorder *Recorder, m *loadtest.Member, from int64) (last int64, err error) {
	server := strings.TrimPrefix(m.URL(), "http://")
	address, err := loopback.FreeAddress(ctx)
	if err != nil {
		return 0, err
	}
	connect := func() (*tcpproxy.Proxy, error) {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		return tcpproxy.Start(listener, server), nil
	}
	proxy, err := connect()
	if err != nil {
		return 0, err
	}
	defer func() { _ = proxy.Close() }()
	client, err := harness.Dial("http://"+address, harness.Access{})
	if err != nil {
		return 0, err
	}
	defer client.Close() //nolint:errcheck // the client is only used for reads
	w, err := recorder.Watch(ctx, client, WatchSpec{Member: m.Name(), From: from})
	if err != nil {
		return 0, err
	}
	for range 1 + rand.IntN(2) {
		<-time.After(time.Duration(rand.IntN(10)) * time.Millisecond)
		if err := proxy.Close(); err != nil {
			return 0, err
		}
		restarted, err := connect()
		if err != nil {
			return 0, err
		}
		proxy = restarted
	}
	err = w.Await(ctx, recorder.LatestRevision())
	return recorder.End(w).Last, err
}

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
	"github.com/etcd-drill/etcd-drill/internal/sys/tcpproxy"
	"github.com/etcd-drill/etcd-drill/internal/verify/model"
)

// TestNothingIsFoundInWatchesThatResume makes short watches beside a load: every second one from now, the others from where the last one
// ended. Their connections are cut. WATCHES=10000 makes so many.
func TestNothingIsFoundInWatchesThatResume(t *testing.T) {
	count, err := strconv.Atoi(cmp.Or(os.Getenv("WATCHES"), "40"))
	check(t, err)
	m, b, dir := loadtest.StartMember(t), newBook(), t.TempDir()
	scratch := func() (ledger.Spill, error) { return os.CreateTemp(dir, "told-") }
	told := NewRecorder(digestKey(), scratch)
	l, err := Start(t.Context(), Options{
		Targets: []Target{m}, Ledger: b, Seed: 7, DigestKey: digestKey(), Recorder: told, LeaseTTL: time.Hour,
	})
	check(t, err)
	var made atomic.Int64
	work, ctx := errgroup.WithContext(t.Context())
	for range 4 {
		work.Go(func() error {
			for from := int64(0); made.Add(1) <= int64(count); {
				last, err := watchThroughCuts(ctx, told, m, from)
				if err != nil {
					return err
				}
				if from = last + 1; made.Load()%2 == 0 {
					from = 0
				}
			}
			return nil
		})
	}
	check(t, work.Wait())
	_, err = l.Stop(t.Context())
	check(t, err)
	answers := told.Answers()
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b.buffer.Bytes())), nil }
	result, err := model.Judge(ledger.ReadEntries(open), answers, scratch)
	check(t, err)
	if result.Watches < count || result.Events == 0 || len(result.Breaches) > 0 {
		t.Errorf("%d watches of %d, %d changes, found %+v", result.Watches, count, result.Events, result.Breaches)
	}
}

// watchThroughCuts makes one watch whose connection is cut once or twice, and returns the last revision of which it was told.
func watchThroughCuts(ctx context.Context, told *Recorder, m *loadtest.Member, from int64) (last int64, err error) {
	server, address := strings.TrimPrefix(m.URL(), "http://"), "127.0.0.1:0"
	connect := func() (*tcpproxy.Relay, error) {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		address = listener.Addr().String()
		return tcpproxy.Start(listener, server), nil
	}
	front, err := connect()
	if err != nil {
		return 0, err
	}
	defer func() { _ = front.Close() }()
	client, err := harness.Dial("http://"+address, harness.Access{})
	if err != nil {
		return 0, err
	}
	defer client.Close() //nolint:errcheck // nothing is lost by closing
	w, err := told.Watch(ctx, client, WatchSpec{Member: m.Name(), From: from})
	if err != nil {
		return 0, err
	}
	for range 1 + rand.IntN(2) {
		<-time.After(time.Duration(rand.IntN(10)) * time.Millisecond)
		if err := front.Close(); err != nil {
			return 0, err
		}
		again, err := connect()
		if err != nil {
			return 0, err
		}
		front = again
	}
	err = w.Await(ctx, told.Newest())
	return told.End(w).Last, err
}

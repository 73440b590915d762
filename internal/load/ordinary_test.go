package load

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
)

func TestSummarize(t *testing.T) {
	at := func(tick int) time.Time { return time.Unix(0, 0).Add(time.Duration(tick) * ordinaryInterval) }
	// Each character is one read: successful, failed or canceled.
	const results = "..x.x...............xx.c.xc.c"
	var requests []*ordinaryRequest
	for i, result := range results {
		requests = append(requests, &ordinaryRequest{sentAt: at(i), endedAt: at(i + 1), failed: result != '.', canceled: result == 'c'})
	}
	want := ledger.Sample{
		Reads:   ledger.Requests{Sent: 23, Failed: 4},
		Pending: 2,
		Failures: []ledger.Failures{
			{From: at(2), To: at(5)},
			{From: at(20), To: at(22), AtLeast: true},
		},
	}
	if got := summarize(requests, at(len(results))); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestMeasuredWriteIsAbandonedOnlyIfStuck(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*Load) // happens after 2 seconds
		want  time.Duration
	}{
		"slow":                            {func(*Load) {}, Patience},
		"overtaken at a different member": {func(l *Load) { l.roster.list()[1].latestServedCall.Store(l.clock()) }, Patience},
		"overtaken at its member":         {func(l *Load) { l.roster.list()[0].latestServedCall.Store(l.clock()) }, 2 * time.Second},
		"not connected":                   {func(*Load) {}, time.Second},
		"paused":                          {func(l *Load) { l.PauseWrites() }, 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &Load{options: Options{}.withDefaults(), startedAt: time.Now().Add(-time.Minute), roster: &roster{members: []*member{{}, {}}}}
			l.isMeasured.Store(true)
			start := time.Now()
			ctx, cancel := l.limitWrite(t.Context(), l.roster.list()[0], func() bool { return name != "not connected" })
			defer cancel()
			time.AfterFunc(2*time.Second, func() { c.event(l) })
			<-ctx.Done()
			if got := time.Since(start); (got-c.want).Abs() > standbyInterval || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				t.Errorf("%s: ended after %s with %v, want a timeout after %s", name, got, context.Cause(ctx), c.want)
			}
		})
	}
}

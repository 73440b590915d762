package collect

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func TestSettledMemberList(t *testing.T) {
	const timeout, never = 90 * time.Second, time.Hour
	expected := []ledger.MemberSeat{{ID: 1, Name: "m1"}, {ID: 2, Name: "m2"}}
	wrong := expected[:1]
	for name, c := range map[string]struct {
		latency, correctAfter, silentAfter time.Duration
		want                               []ledger.MemberSeat // nil for a timeout
	}{
		"wrong on an idle machine":     {0, never, never, wrong},
		"wrong on a busy machine":      {300 * time.Millisecond, never, never, wrong},
		"wrong on a very busy machine": {5 * time.Second, never, never, wrong},
		"late on an idle machine":      {0, 19 * time.Second, never, expected},
		"late on a very busy machine":  {5 * time.Second, 170 * time.Second, never, expected},
		"silent after a wrong list":    {0, never, time.Second, nil},
		"silent":                       {0, never, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				got, err := awaitSettled(t.Context(), "m1", expected, timeout, func(ctx context.Context) ([]ledger.MemberSeat, error) {
					switch {
					case time.Since(start) >= c.silentAfter:
						return nil, await.Pause(ctx, never)
					case time.Since(start) >= c.correctAfter:
						return expected, await.Pause(ctx, c.latency)
					}
					return wrong, await.Pause(ctx, c.latency)
				})
				if c.want == nil && !errors.Is(err, await.ErrExpired) {
					t.Errorf("got %v and %v, want a timeout", got, err)
				}
				if c.want != nil && (err != nil || !sameMembers(c.want, got)) {
					t.Errorf("got %v and %v, want %v", got, err, c.want)
				}
			})
		})
	}
}

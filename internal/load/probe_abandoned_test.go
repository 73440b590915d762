package load

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func TestOnlyTimeoutsCountAsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rejected := func(context.Context) error { return rpctypes.ErrPermissionDenied }
		if got := retryWithGrowingTimeout(t.Context(), rejected); got != 0 {
			t.Errorf("got %d abandoned requests, although all were rejected", got)
		}
		slow := func(ctx context.Context) error { return await.Pause(ctx, 200*time.Microsecond) }
		if got := retryWithGrowingTimeout(t.Context(), slow); got != 2 {
			t.Errorf("got %d abandoned requests, want those with timeouts of 100 and 150 microseconds", got)
		}
	})
}

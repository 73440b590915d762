package drill

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

func TestCheckIsCanceledOnlyIfCrashesCostQuorum(t *testing.T) {
	crashed := stubNode{exited: true, exit: harness.Exit{Code: 2}, endpointErr: errors.New("not running")}
	for _, second := range []stubNode{{}, crashed} {
		synctest.Test(t, func(t *testing.T) {
			cluster := stubMembers(t, map[string]*stubNode{"m1": {}, "m2": &second, "m3": &crashed})
			if err := cluster.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			err := untilFatalCrash(t.Context(), cluster, func(ctx context.Context) error { return await.Pause(ctx, time.Minute) })
			if (err != nil) != second.exited {
				t.Errorf("got %v, want an error: %t", err, second.exited)
			}
		})
	}
}

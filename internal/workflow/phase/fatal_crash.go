package phase

import (
	"context"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/act/readiness"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// crashGrace is the time that a check gets to notice a crash by itself, because it may find a cause, such as a lost WAL.
const crashGrace = 5 * time.Second

// UntilFatalCrash runs a check that needs quorum, and cancels it if crashes leave too few members. Its requests to the remaining members
// would otherwise be repeated for minutes.
func UntilFatalCrash(ctx context.Context, cluster *harness.Cluster, check func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		quorum := harness.QuorumOf(cluster.Size())
		_ = readiness.WaitForCrash(ctx, cluster, quorum) // the check may be about to restart the members, so ask again
		await.Sleep(ctx, crashGrace)
		cancel(readiness.WaitForCrash(ctx, cluster, quorum))
	}()
	return check(ctx)
}

package readiness

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
)

// UnexpectedExits returns the unexpected exits in the clusters: those of members that the drill neither stopped nor killed.
func UnexpectedExits(ctx context.Context, clusters []*harness.Cluster) (exits []harness.Ending) {
	seen := map[*harness.Member]bool{} // after a membership change, a member appears in several clusters
	for _, cluster := range clusters {
		for _, m := range cluster.Members() {
			if seen[m] {
				continue
			}
			seen[m] = true
			if exit, exited := m.Ended(ctx); exited {
				exits = append(exits, exit)
			}
		}
	}
	return exits
}

// WaitAllExited waits until all members have exited. It always returns an error, which includes the last lines of their logs.
func WaitAllExited(ctx context.Context, cluster *harness.Cluster) error {
	members := cluster.Members()
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			exit, err := m.Wait(ctx)
			errs[i] = err
			if err == nil {
				errs[i] = fmt.Errorf("%s exited with code %d; last output:\n%s", m.Name(), exit.Code, m.LastLines(ctx, 5))
			}
		})
	}
	wg.Wait()
	return fmt.Errorf("all members exited: %w", errors.Join(errs...))
}

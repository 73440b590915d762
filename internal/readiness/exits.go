package readiness

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
)

// Endings returns the members of these clusters that have ended although the drill neither stopped nor killed them.
func Endings(ctx context.Context, clusters []*harness.Cluster) (all []harness.Ending) {
	seen := map[*harness.Member]bool{} // a member can be in several clusters, if others joined or left
	for _, cluster := range clusters {
		for _, m := range cluster.Members() {
			if seen[m] {
				continue
			}
			seen[m] = true
			if ending, ended := m.Ended(ctx); ended {
				all = append(all, ending)
			}
		}
	}
	return all
}

// AwaitEnds returns when all members have ended, with the last lines of their logs.
func AwaitEnds(ctx context.Context, cluster *harness.Cluster) error {
	members := cluster.Members()
	ends := make([]error, len(members))
	var living sync.WaitGroup
	for i, m := range members {
		living.Go(func() {
			exit, err := m.Wait(ctx)
			ends[i] = err
			if err == nil {
				ends[i] = fmt.Errorf("%s ended with code %d; it printed last:\n%s", m.Name(), exit.Code, m.LastLines(ctx, 5))
			}
		})
	}
	living.Wait()
	return fmt.Errorf("all members have ended: %w", errors.Join(ends...))
}

package main

import (
	"context"
	"os"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// removedCompacting checks that a member does not panic when it is removed while clients wait for physical compactions.
func removedCompacting(ctx context.Context, c *cluster) (string, error) {
	const compactions = 200 // each one is a chance to use the database after it has been closed
	leader, follower, err := c.start(ctx, 3, "--compaction-batch-limit=1", "--compaction-sleep-interval=1h")
	if err != nil {
		return "", err
	}
	for range compactions + 2 {
		if _, err := leader.Put(ctx, "key", "value"); err != nil {
			return "", err
		}
	}
	awaitReconfigurable()
	for revision := int64(3); revision < compactions+3; revision++ {
		go follower.Compact(ctx, revision, clientv3.WithCompactPhysical()) //nolint:errcheck // it waits until the member exits

		for { // until the compaction has been applied
			if _, err := follower.Get(ctx, "key", clientv3.WithRev(revision-1)); err != nil {
				break
			}
		}
	}
	if _, err := leader.MemberRemove(ctx, follower.id); err != nil {
		return "", err
	}
	<-follower.exited
	log, err := os.ReadFile(follower.logPath)
	if _, stack, found := strings.Cut(string(log), "\npanic: "); found {
		return "panic: " + stack, nil
	}
	return "", err
}

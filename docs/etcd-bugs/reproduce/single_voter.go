package main

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// singleVoter checks that linearizable reads reflect acknowledged writes, while the leader of two members is removed.
func singleVoter(ctx context.Context, c *cluster) (symptom string, err error) {
	leader, follower, err := c.start(ctx, 2)
	if err != nil {
		return "", err
	}
	awaitReconfigurable()
	loadCtx, stop := context.WithTimeout(ctx, 5*time.Second)
	defer stop()
	var (
		clients      sync.WaitGroup
		mu           sync.Mutex
		acknowledged int64
	)
	write := func() {
		for {
			put, err := leader.Put(loadCtx, "key", "value")
			if err != nil {
				return
			}
			mu.Lock()
			acknowledged = max(acknowledged, put.Header.Revision)
			mu.Unlock()
		}
	}
	read := func() {
		mu.Lock()
		before := acknowledged
		mu.Unlock()
		if got, err := follower.Get(loadCtx, "key"); err == nil && got.Header.Revision < before {
			mu.Lock()
			symptom = fmt.Sprintf("a linearizable read returned revision %d after revision %d was acknowledged", got.Header.Revision, before)
			mu.Unlock()
		}
	}
	for range 16 {
		clients.Go(write)
	}
	clients.Go(func() { // reads block during the election, so new ones must not wait for them
		for ; loadCtx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			clients.Go(read)
		}
	})
	time.Sleep(500 * time.Millisecond)
	_, removeErr := leader.MemberRemove(loadCtx, leader.id) // the leader may exit before it responds
	clients.Wait()
	list, err := follower.MemberList(ctx)
	if err == nil && len(list.Members) != 1 {
		err = fmt.Errorf("the leader was not removed: %w", removeErr)
	}
	return symptom, err
}

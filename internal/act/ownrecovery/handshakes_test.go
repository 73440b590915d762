package ownrecovery

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAClientThatKeepsBeingRejectedIsStuck(t *testing.T) {
	const rejected, closed = "remote error: tls: bad certificate", "EOF"
	for name, c := range map[string]struct {
		seconds []int // of the log's entries, from the start of the call
		cause   string
		count   int
		isStuck bool
	}{
		"etcdctl snapshot save":   {seconds: []int{1, 2, 4, 6, 10}, cause: rejected, count: 5, isStuck: true},
		"a probe that gives up":   {seconds: []int{1, 2, 4, 6}, cause: rejected, count: 4},
		"an earlier client":       {seconds: []int{-20, -10}, cause: rejected},
		"a check of the TCP port": {seconds: []int{1, 10, 20}, cause: closed},
	} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			h := FollowHandshakes(t.Context(), func(context.Context) (io.ReadCloser, error) {
				var log strings.Builder
				for _, second := range c.seconds {
					if time.Since(start) >= time.Duration(second)*time.Second {
						log.WriteString(`{"msg":"rejected connection on client endpoint","error":"` + c.cause + "\"}\n")
					}
				}
				return io.NopCloser(strings.NewReader(log.String())), nil
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if isStuck := h.AwaitStuck(ctx, dir, RetryTimeout); isStuck != c.isStuck || len(h.Rejected(ctx)) != c.count {
				t.Errorf("%s: got %v after %q; want %v after %d rejections", name, isStuck, h.Rejected(ctx), c.isStuck, c.count)
			}
		})
	}
}

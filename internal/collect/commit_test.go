package collect

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// slowDeletes responds to each delete after a delay.
type slowDeletes struct {
	clientv3.KV
	delay time.Duration
	sent  int
}

func (s *slowDeletes) Delete(ctx context.Context, _ string, _ ...clientv3.OpOption) (*clientv3.DeleteResponse, error) {
	s.sent++
	return &clientv3.DeleteResponse{}, await.Pause(ctx, s.delay)
}

func TestTickLimitsEachEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const entries = 1000
		member := &slowDeletes{delay: time.Second}
		client := &clientv3.Client{KV: member}
		request := await.Request{Name: "the response"}
		if err := tick(t.Context(), client, request, entries, 0); err != nil || member.sent != entries {
			t.Errorf("slow member: got %d requests and the error %v, want %d and none", member.sent, err, entries)
		}
		member.delay = time.Hour
		if err := tick(t.Context(), client, request, entries, 0); !errors.Is(err, await.ErrExpired) {
			t.Errorf("hung member: got %v, want ErrExpired", err)
		}
	})
}

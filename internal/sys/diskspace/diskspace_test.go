package diskspace

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestCheck(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "not", "created")
	_, free := Free(dir)
	if free == math.MaxUint64 || free < 4*Reserve {
		needs.Missing(t, "a temporary directory on a file system with free space")
	}
	if err := Check(dir, 1); err != nil {
		t.Errorf("got %v for one byte", err)
	}
	if err := Check(dir, math.MaxUint64); !errors.Is(err, ErrLow) {
		t.Errorf("got %v, want %v", err, ErrLow)
	}
}

func TestWatchStopsAtTheReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const bytesPerMillisecond = 1 << 20
		start := time.Now()
		free := func() uint64 { return 10*Reserve - uint64(time.Since(start).Milliseconds())*bytesPerMillisecond }
		ctx, stop := watch(t.Context(), "dir", free)
		defer stop()
		<-ctx.Done()
		if err := context.Cause(ctx); !errors.Is(err, ErrLow) || free() >= Reserve || free() < Reserve*2/3 {
			t.Errorf("got %v with %d bytes free", err, free())
		}
	})
}

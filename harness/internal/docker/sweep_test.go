package docker

import (
	"context"
	"errors"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

func TestSweepOfAnEmptyNetworkThatTheEngineRefusesToRemove(t *testing.T) {
	for name, c := range map[string]struct {
		refusals    int64
		wantRemoved int
		wantErr     error
	}{
		"at first": {refusals: 1, wantRemoved: 1},
		"for good": {refusals: math.MaxInt64, wantErr: errStuckNetwork},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var attempts atomic.Int64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Method == http.MethodDelete && attempts.Add(1) <= c.refusals:
					http.Error(w, "network net has active endpoints", http.StatusForbidden)
				case strings.HasSuffix(r.URL.Path, "/networks"):
					reply(w, []network.Network{{ID: "net", Name: "net"}})
				default:
					reply(w, (*network.Inspect)(nil)) // null is an empty response of any type
				}
			}))
			defer server.Close()
			engine, err := client.New(withRawRequests(), client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.41"))
			check(t, err)
			r := &Runtime{engine: engine}
			removed, err := r.Sweep(t.Context(), "7f3c2a91")
			if removed != c.wantRemoved || !errors.Is(err, c.wantErr) {
				t.Errorf("got %d and %v, want %d and %v", removed, err, c.wantRemoved, c.wantErr)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want the sweep to give up before its timeout", err)
			}
			check(t, r.Close())
		})
	}
}

package readiness

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/harness"
)

func TestLoadingEndsWithAQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		list   string
		quorum int
	}{
		"three voters":            {`[{"id":1},{"id":2},{"id":3}]`, 2},
		"a seed":                  {`[{"id":1}]`, 1},
		"a seed and its learners": {`[{"id":1},{"id":2,"isLearner":true},{"id":3,"isLearner":true}]`, 1},
	} {
		t.Run(name, func(t *testing.T) {
			load := make(chan struct{}) // each value lets one member respond
			peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				select {
				case <-load:
					_, _ = fmt.Fprint(w, c.list) // the client notices a short response
				case <-r.Context().Done():
				}
			}))
			t.Cleanup(peer.Close)
			var members []harness.Started
			for _, name := range []string{"m1", "m2", "m3"} {
				members = append(members, harness.Started{Seat: harness.Seat{Name: name}, Endpoint: harness.Endpoint{Peer: peer.URL}})
			}
			loaded := WatchLoading(t.Context(), harness.Attach(harness.AnyCluster, members, harness.Access{}))
			for i := range c.quorum {
				select {
				case <-loaded:
					t.Fatalf("loaded after %d members, want %d", i, c.quorum)
				case <-time.After(50 * time.Millisecond):
					load <- struct{}{}
				}
			}
			select {
			case <-loaded:
			case <-time.After(time.Minute):
				t.Fatalf("not loaded after %d members", c.quorum)
			}
		})
	}
}

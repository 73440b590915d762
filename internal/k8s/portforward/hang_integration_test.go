//go:build integration

package portforward

import (
	"errors"
	"net/http"
	"testing"
)

func TestAPIServerThatHangsIsDown(t *testing.T) {
	server, f := startWith(t, echoPod(t, "etcd-0", "a"))
	conn, _ := connect(t, f, "etcd:2379")
	server.Override(func(_ http.ResponseWriter, r *http.Request) bool {
		<-r.Context().Done()
		return true
	})
	expectReset(t, conn)
	if err := f.Err(); !errors.Is(err, ErrAPIServer) {
		t.Errorf("got %v from Err", err)
	}
}

package phase

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/artifacts"
)

// Only a canceled run gives a lower bound for the recovery time. A run that fails by itself does not.
func TestGaveUpIsLoggedOnlyAfterCancellation(t *testing.T) {
	failure := errors.New("it broke")
	for name, c := range map[string]struct {
		canceled   bool
		failure    error
		wantLogged bool
	}{
		"canceled":               {canceled: true, failure: failure, wantLogged: true},
		"failed":                 {failure: failure},
		"canceled after success": {canceled: true},
	} {
		d := openTestDrill(t)
		ctx, cancel := context.WithCancel(t.Context())
		canceledAt := recordCancelTime(ctx)
		earliest := time.Now().Add(-time.Second) // the event must carry a current time, but not an exact one
		if c.canceled {
			cancel()
		}
		err := d.logCancellation(canceledAt(), c.failure)
		cancel()
		if !errors.Is(err, c.failure) {
			t.Errorf("%s: got error %v, want %v", name, err, c.failure)
		}
		at := d.events.At(artifacts.EventGaveUp)
		logged := !at.IsZero()
		if logged != c.wantLogged {
			t.Errorf("%s: got event logged %t, want %t", name, logged, c.wantLogged)
		}
		if logged && at.Before(earliest) {
			t.Errorf("%s: got event time %s, want %s or later", name, at, earliest)
		}
	}
}

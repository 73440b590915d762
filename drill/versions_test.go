package drill

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestCheckVersionsRejectsIncompatibleRestore(t *testing.T) {
	for _, c := range []struct {
		old, restoring string
		route          recovery.Route
		refused        bool
	}{
		{"3.7.3", "3.6.16", "", true},
		{"3.7.3", "3.6.16", recovery.RouteSeed, true},
		{"3.7.3", "3.7.3", "", false},
		{"3.7.3", "3.5.35", "", false},
		{"3.6.16", "3.7.3", "", false},
		{"3.5.35", "3.6.16", "", false},
		{"3.7.3", "3.6.16", recovery.RouteRestart, false},
	} {
		spec := DefaultSpec()
		spec.Route = c.route
		d := &Drill{spec: spec, originalEtcd: harness.Prepared{Version: c.old}}
		d.restoreEtcd.Version = c.restoring
		err := d.checkVersions()
		if refused := errors.Is(err, recovery.ErrVersionRefused) && errors.Is(err, ErrUsage); refused != c.refused || (err != nil) != c.refused {
			t.Errorf("%s restored on %s by %q: got %v", c.old, c.restoring, c.route, err)
		}
	}
}

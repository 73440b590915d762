package phase

import (
	"errors"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/spec"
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
		given := spec.DefaultSpec()
		given.Route = c.route
		d := &Drill{spec: given, originalEtcd: harness.Prepared{Version: c.old}}
		d.restoreEtcd.Version = c.restoring
		err := d.CheckVersions()
		refused := errors.Is(err, recovery.ErrVersionRefused) && errors.Is(err, spec.ErrUsage)
		if refused != c.refused || (err != nil) != c.refused {
			t.Errorf("%s restored on %s by %q: got %v", c.old, c.restoring, c.route, err)
		}
	}
}

func TestSpecsBumpIsRejectedIfEtcdCannotApplyIt(t *testing.T) {
	for version, rejected := range map[string]bool{"3.4.23": true, "3.5.9": true, "3.5.10": false, "3.7.5": false} {
		d := &Drill{spec: spec.Spec{Request: spec.Request{BumpRevision: 1000}}, restoreEtcd: harness.Prepared{Version: version}}
		if err := d.checkSpecBump(); errors.Is(err, spec.ErrUsage) != rejected || (err != nil) != rejected {
			t.Errorf("a bump on etcd %s: got %v", version, err)
		}
	}
}

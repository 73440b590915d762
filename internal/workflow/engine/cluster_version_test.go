package engine

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/evidence"
	"github.com/etcd-drill/etcd-drill/internal/scenario"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/verdict"
	"github.com/etcd-drill/etcd-drill/internal/workflow/phase"
	"github.com/etcd-drill/etcd-drill/internal/workflow/stubs"
	"github.com/etcd-drill/etcd-drill/recovery"
)

func TestRestartMustKeepTheClusterVersion(t *testing.T) {
	s := spec.DefaultSpec()
	s.Route = recovery.RouteRestart // needs no worker
	s.Etcd = "3.7.5"
	opts := phase.Options{Runtime: stubs.IdleRuntime{Version: s.Etcd}, Folder: t.TempDir(), StateDir: t.TempDir()}
	d, err := phase.OpenFor(t.Context(), s, opts)
	if err != nil {
		t.Fatal(err)
	}
	var reported atomic.Pointer[string]
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"etcdserver": "3.7.5", "etcdcluster": %q}`, *reported.Load())
	}))
	defer peer.Close()
	for _, c := range []struct {
		before, after string
		isLost        bool
	}{
		{"3.7.0", "3.7.0", false},
		{"3.7.0", "not_decided", true},
		{"3.7.0", "3.0.0", true},
		{"3.6.0", "3.7.0", false}, // after the restore of an earlier version's backup
		{"not_decided", "not_decided", false},
		{"3.0.0", "3.7.0", false},
	} {
		e := &engine{drill: d, state: scenario.NewState(1, nil), history: &scenarioHistory{}}
		e.cluster = stubs.Cluster(t, &stubs.Node{Peer: peer.URL})
		reported.Store(&c.before)
		if err := e.noteClusterVersion(t.Context()); err != nil {
			t.Fatal(err)
		}
		reported.Store(&c.after)
		err := e.checkClusterVersion(t.Context(), []string{"m1"})
		violation, isViolation := errors.AsType[*evidence.ViolationError](err)
		if isLost := isViolation && violation.Incident.Findings[0].Kind == verdict.WrongVersion; isLost != c.isLost || (err != nil) != isLost {
			t.Errorf("%s, and then %s: got %v, want a violation: %t", c.before, c.after, err, c.isLost)
		}
	}
}

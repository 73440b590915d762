package kube

import (
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
)

// fakeAPIServer serves a set of objects, keyed by API path.
type fakeAPIServer struct {
	mu      sync.Mutex
	objects map[string]string
}

// ServeHTTP supports listing, which ignores labels, and deletion. It denies every access review.
func (c *fakeAPIServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case r.Method == http.MethodDelete && r.URL.Query().Get("gracePeriodSeconds") == "0" && c.objects[r.URL.Path] != "":
		delete(c.objects, r.URL.Path)
	case r.Method == http.MethodPost:
		w.Write([]byte(`{"status": {"allowed": false}}`)) //nolint:errcheck,gosec // the client reports a failed write
	case r.Method == http.MethodGet && strings.HasPrefix(r.URL.Query().Get("labelSelector"), labelRun):
		var items []string
		for name, object := range c.objects {
			if path.Base(path.Dir(name)) == path.Base(r.URL.Path) {
				items = append(items, object)
			}
		}
		w.Write([]byte(`{"items": [` + strings.Join(items, ",") + `]}`)) //nolint:errcheck,gosec // the client reports a failed write
	default:
		http.Error(w, `{"message": "not found"}`, http.StatusNotFound)
	}
}

func TestDeadRunResourcesAreFoundAndRemoved(t *testing.T) {
	const labels = `"creationTimestamp": "2026-12-20T02:00:00Z",
		"labels": {"io.etcd-drill.run": "r1"}, "annotations": {"io.etcd-drill.work": "/runs/r1"}`
	fake := &fakeAPIServer{objects: map[string]string{
		"/api/v1/namespaces/own/pods/m1": `{"metadata": {"name": "m1", "namespace": "own", ` + labels + `}}`,
		"/api/v1/namespaces/own":         `{"metadata": {"name": "own", ` + labels + `}}`,
	}}
	server := httptest.NewServer(fake)
	defer server.Close()
	client, err := kubeclient.NewLocal(server.URL, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	r := &Runtime{api: client}
	traces, err := r.Traces(t.Context())
	if err != nil || len(traces) != 2 || traces[0].RunID != "r1" || traces[0].WorkDir != "/runs/r1" || traces[0].Made.Year() != 2026 {
		t.Errorf("got %+v, %v, want two traces of run r1", traces, err)
	}
	names, err := r.Left(t.Context(), "r1")
	if err != nil || !slices.Equal(names, []string{"pod own/m1", "namespace /own"}) {
		t.Errorf("got %q, %v, want the pod and the namespace", names, err)
	}
	removed, err := r.Sweep(t.Context(), "r1")
	if err != nil || removed != 2 || len(fake.objects) != 0 {
		t.Errorf("removed %d, %v, remaining %v, want both objects removed", removed, err, fake.objects)
	}
}

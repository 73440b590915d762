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

// cluster is an API server with some objects, by their paths.
type cluster struct {
	mu      sync.Mutex
	objects map[string]string
}

// ServeHTTP lists the objects of a kind, whatever their labels are, deletes one, and allows nothing else.
func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case r.Method == http.MethodDelete && r.URL.Query().Get("gracePeriodSeconds") == "0" && c.objects[r.URL.Path] != "":
		delete(c.objects, r.URL.Path)
	case r.Method == http.MethodPost:
		w.Write([]byte(`{"status": {"allowed": false}}`)) //nolint:errcheck,gosec // the client misses it
	case r.Method == http.MethodGet && strings.HasPrefix(r.URL.Query().Get("labelSelector"), labelRun):
		var items []string
		for name, object := range c.objects {
			if path.Base(path.Dir(name)) == path.Base(r.URL.Path) {
				items = append(items, object)
			}
		}
		w.Write([]byte(`{"items": [` + strings.Join(items, ",") + `]}`)) //nolint:errcheck,gosec // the client misses it
	default:
		http.Error(w, `{"message": "not found"}`, http.StatusNotFound)
	}
}

func TestWhatADeadRunLeftIsFoundAndRemoved(t *testing.T) {
	const labels = `"creationTimestamp": "2026-12-20T02:00:00Z",
		"labels": {"io.etcd-drill.run": "r1"}, "annotations": {"io.etcd-drill.work": "/work"}`
	left := &cluster{objects: map[string]string{
		"/api/v1/namespaces/own/pods/m1": `{"metadata": {"name": "m1", "namespace": "own", ` + labels + `}}`,
		"/api/v1/namespaces/own":         `{"metadata": {"name": "own", ` + labels + `}}`,
	}}
	server := httptest.NewServer(left)
	defer server.Close()
	client, err := kubeclient.New(kubeclient.Cluster{Server: server.URL}, kubeclient.User{})
	if err != nil {
		t.Fatal(err)
	}
	r := &Runtime{api: client}
	traces, err := r.Traces(t.Context())
	if err != nil || len(traces) != 2 || traces[0].RunID != "r1" || traces[0].WorkDir != "/work" || traces[0].Made.Year() != 2026 {
		t.Errorf("got %+v, %v", traces, err)
	}
	names, err := r.Left(t.Context(), "r1")
	if err != nil || !slices.Equal(names, []string{"pod own/m1", "namespace /own"}) {
		t.Errorf("got %q, %v", names, err)
	}
	removed, err := r.Sweep(t.Context(), "r1")
	if err != nil || removed != 2 || len(left.objects) != 0 {
		t.Errorf("removed %d, %v; left %v", removed, err, left.objects)
	}
}
